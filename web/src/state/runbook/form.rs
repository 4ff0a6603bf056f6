//! The inputs that the last report asks for, and what the user has entered for them.
//!
//! A runbook check reports a *need* for each input that it lacks, such as `$HOST` or the answer to a prompt.
//! This form has a field for each need, and turns the values into the inputs of the next check.

use vitrine_collections::{OrdMap, OrdSet};
use vitrine_report::runbook::{
    Goal, GoalKind, Inputs, LINE_PREFIX, Need, NeedKind, Pace, Report, Section, split_arguments,
};

/// Identifies a text field across checks: its kind, its name, and its index among fields with the same kind
/// and name.
pub type Field = (NeedKind, String, usize);

/// The state of the form, which appears below the runbook and in the report.
#[derive(Clone, Default, PartialEq)]
pub struct Form {
    /// The runbook's goal. `None` lets the check infer it.
    pub goal: Option<GoalKind>,
    pub goal_argument: String,
    /// Key patterns, separated by spaces.
    pub may_delete: String,
    pub needs: Vec<Need>,
    pub sections: Vec<Section>,
    /// The typed values. Those of removed fields are kept, in case a later report asks for them again.
    pub values: OrdMap<Field, String>,
    /// The names of the selected sections.
    pub selected: OrdSet<String>,
    /// The lines that are marked as optional.
    pub optional: OrdSet<u32>,
}

/// A change that the user makes.
pub enum FormAct {
    Goal(Option<GoalKind>),
    GoalArgument(String),
    MayDelete(String),
    Type(Field, String),
    ToggleSection(String),
    ToggleOptional(u32),
}

fn toggle<T: Ord>(set: &mut OrdSet<T>, item: T) {
    if !set.remove(&item) {
        set.insert(item);
    }
}

impl Form {
    pub fn act(&mut self, act: FormAct) {
        match act {
            FormAct::Goal(goal) => {
                self.goal = goal;
                self.goal_argument.clear();
            }
            FormAct::GoalArgument(text) => self.goal_argument = text,
            FormAct::MayDelete(text) => self.may_delete = text,
            FormAct::Type(field, value) => drop(self.values.insert(field, value)),
            FormAct::ToggleSection(name) => toggle(&mut self.selected, name),
            FormAct::ToggleOptional(line) => toggle(&mut self.optional, line),
        }
    }

    /// Shows the fields that a report asks for.
    pub fn follow(&mut self, report: &Report) {
        self.needs.clone_from(&report.needs);
        // Offer a choice of sections only if they are not all nested in one another.
        let has_choice = report.sections.windows(2).any(|pair| pair[1].depth <= pair[0].depth);
        self.sections = if has_choice { report.sections.clone() } else { Vec::new() };
        self.selected.retain(|name| self.sections.iter().any(|section| section.name == *name));
    }

    /// Discards the inputs that refer to line numbers. Call this when the runbook's text changes.
    pub fn forget_lines(&mut self) {
        let is_line = |kind, name: &str| kind == NeedKind::Declaration && name.starts_with(LINE_PREFIX);
        self.needs.retain(|need| need.kind != NeedKind::Optional && !is_line(need.kind, &need.name));
        self.values.retain(|field, _| !is_line(field.0, &field.1));
        self.optional.clear();
    }

    pub fn is_empty(&self) -> bool {
        self.needs.is_empty() && self.sections.is_empty()
    }

    /// Returns the text fields, each with its value.
    pub fn fields(&self) -> Vec<(&Need, Field, &str)> {
        let typed = self.needs.iter().enumerate().filter(|(_, need)| need.kind != NeedKind::Optional);
        let fields = typed.map(|(at, need)| {
            let same = self.needs[..at].iter().filter(|it| it.kind == need.kind && it.name == need.name);
            let field = (need.kind, need.name.clone(), same.count());
            let value = self.values.get(&field).map_or("", String::as_str);
            (need, field, value)
        });
        fields.collect()
    }

    /// Returns the inputs for a check. An empty field supplies nothing, and `""` supplies an empty value.
    ///
    /// # Errors
    /// The arguments have an open quote.
    pub fn inputs(&self, pace: Pace) -> Result<Inputs, String> {
        let argument = Some(self.goal_argument.trim().to_owned()).filter(|it| !it.is_empty());
        let mut inputs = Inputs {
            goal: self.goal.map(|kind| Goal { kind, argument }),
            may_delete: self.may_delete.split_whitespace().map(str::to_owned).collect(),
            sections: self.selected.iter().cloned().collect(),
            optional: self.optional.iter().copied().collect(),
            ..pace.into()
        };

        // Answers are matched by position, so only the empty ones at the end are dropped.
        let mut answered = 0;
        for (need, _, typed) in self.fields() {
            let value = if typed == "\"\"" { String::new() } else { typed.to_owned() };
            match need.kind {
                NeedKind::Arguments if typed.is_empty() => {}
                NeedKind::Arguments => {
                    inputs.arguments = Some(split_arguments(typed).map_err(|why| why.to_string())?)
                }
                NeedKind::Answer => {
                    inputs.answers.push(value);
                    answered = if typed.is_empty() { answered } else { inputs.answers.len() };
                }
                _ => inputs.variables.extend((!typed.is_empty()).then(|| (need.name.clone(), value))),
            }
        }
        inputs.answers.truncate(answered);
        Ok(inputs)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vitrine_core::sim::language::Scenario;
    use vitrine_runbook::Check;

    fn check(form: &mut Form, text: &str) -> Report {
        let (world, _) = Scenario::parse("vitrine 1\nnodes A1\n").unwrap().run(u64::MAX).unwrap();
        let inputs = Inputs { runs: 1, audit: false, ..form.inputs(Pace::Script).unwrap() };
        let mut check = Check::new(&world, text, inputs).unwrap();
        let report = std::iter::repeat_with(|| check.poll()).flatten().next().unwrap();
        form.follow(&report);
        report
    }

    #[test]
    fn the_chosen_goal_reaches_the_check() {
        let mut form = Form::default();
        form.act(FormAct::Goal(Some(GoalKind::Version)));
        form.act(FormAct::GoalArgument(" 7.2 ".into()));
        assert!(check(&mut form, "redis-cli -h A1 ping").headline.contains("misses its goal: version=7.2"));
    }

    #[test]
    fn filling_in_the_fields_of_a_report_completes_the_check() {
        let text =
            "echo $1\nread -p Key: key\nredis-cli -h $HOST set $key <value>\nif false; then reboot; fi";
        let mut form = Form::default();
        assert!(!check(&mut form, text).ok && !check(&mut form, text).ok);
        assert!(form.inputs(Pace::Script).unwrap().arguments.is_none());
        let fields: Vec<Field> = form.fields().into_iter().map(|(_, field, _)| field).collect();
        assert_eq!(
            fields.iter().map(|it| &it.1[..]).collect::<Vec<_>>(),
            ["arguments", "Key:", "HOST", "<value>"]
        );
        for (field, value) in fields.into_iter().zip(["'a b'", "k", "A1", "1"]) {
            form.act(FormAct::Type(field, value.into()));
        }
        form.act(FormAct::ToggleOptional(4));
        let report = check(&mut form, text);
        assert!(report.ok && report.lines[0].replies == ["a b"], "{report}");
        form.forget_lines();
        assert!(!check(&mut form, text).ok);
    }
}
