//! Reports a line that was not simulated, and suggests the declaration that would take its place.

use super::Rehearsal;
use crate::declarations::{Suggestion, UNRELATED, Usage};
use crate::inputs::VALUES_MAX;
use vitrine_report::runbook::{LINE_PREFIX, LineNumber, Need, NeedKind, var_option};

impl Rehearsal {
    /// Reports a part of a line that is not simulated, unless the line is declared unrelated.
    pub fn doubt(&mut self, line: LineNumber, why: &str) {
        let declarations = &mut self.declarations;
        if declarations.excuses_line(line) {
            return;
        }
        declarations.suggest(why, vec![format!("{LINE_PREFIX}{line}")], Usage::Syntax);
        let current = std::mem::replace(&mut self.line, line);
        self.report_unsimulated(why);
        self.line = current;
    }

    /// Reports that the current line was not simulated, with the options that declare it.
    pub fn report_unsimulated(&mut self, why: &str) {
        let lacks_value =
            self.coverage.runbook.placeholders.iter().any(|it| it.missing && why.contains(&it.name));
        // A command that asks for a specific input is about Redis, so do not suggest declaring it unrelated.
        let is_request = self.stand_ins.request.borrow().as_deref() == Some(why);
        let suggestion = self.declarations.suggestion.take();
        let suggestion = suggestion.filter(|it| it.usage == Usage::Status || !is_request);
        let Some(Suggestion { names, usage, .. }) =
            suggestion.filter(|it| it.why == why && !it.names.is_empty() && !lacks_value)
        else {
            return self.report_unchecked(why);
        };

        let option = |value| names.iter().map(|name| var_option(name, value)).collect::<Vec<_>>().join(" ");
        let unrelated = format!("If this does not affect Redis, declare `{}`.", option(UNRELATED));
        let (hint, advice) = match usage {
            Usage::Syntax => (UNRELATED, unrelated),
            Usage::Step => (
                "unrelated, or means COMMAND",
                format!("{unrelated} If it does, declare how, as in `{}`.", option("means :restart NODE")),
            ),
            Usage::Status => (
                "means true, or means false",
                format!("You can declare its status: `{}`, or `means false`.", option("means true")),
            ),
            Usage::Output => {
                ("means echo VALUE", format!("You can declare its output: `{}`.", option("means echo VALUE")))
            }
        };

        for name in &names {
            if self.needs.len() < VALUES_MAX && self.needs.iter().all(|need| need.name != *name) {
                let need = Need::new(NeedKind::Declaration, name, self.line, true);
                self.needs.push(Need { hint: hint.into(), ..need });
            }
        }
        self.report_unchecked(&format!("{why} {advice}"));
    }
}
