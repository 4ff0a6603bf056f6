//! Executes an audit's jobs on copies of one world.
//!
//! Each thread has one `Runner`. It caches what its jobs share: the *baseline*, which is the settled
//! simulation before any failure, and the same with the latest candidate fix. A *witness* is a run that
//! showed a finding, from which a scenario is written.

use crate::baseline::{Baseline, settle, stop_clients};
use crate::case::Case;
use crate::cause::Cause;
use crate::lab::{Lab, Step};
use crate::limits::{NODES_MAX, PAIR_NODES_MAX, SEEDS_MAX};
use crate::measurement::Measurement;
use crate::plan::Plan;
use crate::remedy::apply::UserFiles;
use crate::scenario::{Prologue, Witness};
use crate::{attempts, containers, remedy};
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use vitrine_core::sim::World;
use vitrine_report::audit::{Fix, Options};
use vitrine_report::node_ids;
use vitrine_report::numbers::names;

/// The approximate number of extra runs that try to reproduce a finding whose scenarios failed to replay.
const RERUNS_MAX: u32 = 10;

/// A boxed future. The body of an `async fn` is compiled again in each crate that awaits it, and these
/// futures contain the whole audit.
pub type Boxed<'a, T> = Pin<Box<dyn Future<Output = T> + 'a>>;

/// One of the candidate fixes for a cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Candidate {
    pub cause: Cause,
    /// Its index among the candidates for this cause.
    pub number: usize,
}

/// A unit of work. Its output does not depend on the runner, or on the jobs before it.
#[derive(Clone, Debug)]
pub enum Job {
    /// Settles the world, and lists the cases to run.
    Plan,
    /// Does the same for the world with a candidate fix.
    PlanFix(Candidate),
    /// Runs a case with one seed, with or without a fix. `at` is the case's index in its plan.
    Run { fix: Option<Candidate>, at: usize, case: Case, seed: u32 },
    /// Writes a scenario that reproduces one of a finding's witnesses.
    Scenario(Cause, Vec<Witness>),
}

/// The result of a job.
pub enum Output {
    Plan(Step<Plan>),
    /// The plan of the changed world, and the fix without its gains and costs; `None` after the last candidate.
    PlanFix(Option<Step<(Plan, Fix)>>),
    Run {
        at: usize,
        seed: u32,
        run: Step<Measurement>,
    },
    Scenario(Cause, String),
}

/// The user's world, ready for failures and for fixes.
struct Prepared {
    /// The world before the probes started.
    settled: Lab,
    baseline: Baseline,
    /// The names of the user's workloads and code.
    stopped: Vec<String>,
}

/// The baseline of a world with a fix. `None` if there is no such candidate, and an error if it cannot be
/// applied.
type Fixed = Option<Step<Rc<(Baseline, Fix)>>>;

/// A world, and the baselines that were made of it.
pub struct Runner {
    /// The files that a fix should patch.
    pub files: Option<Arc<dyn UserFiles>>,
    world: World,
    options: Options,
    prepared: Option<Step<Rc<Prepared>>>,
    fixed: Option<(Candidate, Fixed)>,
    /// The common start of all scenarios, made on first use. `Some(None)` if that failed.
    prologue: Option<Option<Prologue>>,
}

/// Stops the user's clients, waits for the world to settle, and measures its baseline.
async fn prepare(world: World) -> Step<Rc<Prepared>> {
    let mut settled = Lab::new(world);
    settled.finish_instant();
    let stopped = stop_clients(&mut settled)?;
    settle(&mut settled).await?;
    Ok(Rc::new(Prepared { baseline: Baseline::measure(settled.clone()).await?, settled, stopped }))
}

/// Why an audit cannot start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AuditError {
    /// The number of seeds is out of range.
    #[error("The number of seeds must be 1 to {SEEDS_MAX}, not {seeds}.")]
    InvalidSeeds {
        /// The requested number.
        seeds: u32,
    },
    /// There are more than [`NODES_MAX`] nodes.
    #[error(
        "An audit covers at most {NODES_MAX} nodes, not {nodes}. Audit the same configuration with fewer shards."
    )]
    TooManyNodes {
        /// Their number.
        nodes: usize,
    },
    /// Pairs of failures are requested for more than [`PAIR_NODES_MAX`] nodes.
    #[error(
        "Pairs of failures are tried on at most {PAIR_NODES_MAX} nodes, not {nodes}. Audit without pairs."
    )]
    TooManyNodesForPairs {
        /// Their number.
        nodes: usize,
    },
    /// The servers are a managed service.
    #[error(
        "A managed service cannot be audited, because its provider controls failover and settings. Test your \
         application against it instead."
    )]
    ManagedService,
}

/// Checks the size of an audit. A cluster takes quadratic memory, so call this before building one.
///
/// # Errors
/// There are too many nodes, or the options are invalid.
pub fn check_limits(nodes: usize, options: &Options) -> Result<(), AuditError> {
    if !(1..=SEEDS_MAX).contains(&options.seeds) {
        return Err(AuditError::InvalidSeeds { seeds: options.seeds });
    } else if nodes > NODES_MAX {
        return Err(AuditError::TooManyNodes { nodes });
    } else if options.pairs && nodes > PAIR_NODES_MAX {
        return Err(AuditError::TooManyNodesForPairs { nodes });
    }
    Ok(())
}

impl Runner {
    /// Copies a world.
    ///
    /// # Errors
    /// The options are invalid, or the world is too large.
    pub fn new(world: &World, options: Options) -> Result<Runner, AuditError> {
        let nodes = node_ids(world).filter(|&node| !world.is_removed(node)).count();
        if world.is_managed() {
            return Err(AuditError::ManagedService);
        }
        check_limits(nodes, &options)?;
        let mut world = world.unobserved();
        world.check(None);
        Ok(Runner { files: None, world, options, prepared: None, fixed: None, prologue: None })
    }

    /// Returns the prepared world, which is computed on first use.
    async fn prepared(&mut self) -> Step<Rc<Prepared>> {
        let prepared = match self.prepared.take() {
            Some(prepared) => prepared,
            None => prepare(self.world.clone()).await,
        };
        self.prepared.insert(prepared).clone()
    }

    /// Applies a candidate to a copy of the settled world, or returns the cached result.
    async fn fixed(&mut self, candidate: Candidate) -> Fixed {
        if let Some((_, fixed)) = self.fixed.as_ref().filter(|it| it.0 == candidate) {
            return fixed.clone();
        }
        let prepared = self.prepared().await.ok()?;
        let world = prepared.baseline.world();
        let layout = &prepared.baseline.layout;
        let remedy = remedy::candidates(world, layout, candidate.cause, &self.options)
            .into_iter()
            .nth(candidate.number)?;
        let fixed = async {
            let mut lab = prepared.settled.clone();
            let fix = remedy::apply(&mut lab, remedy, self.files.as_deref()).await?;
            lab.end_throttles()?;
            settle(&mut lab).await?;
            Ok(Rc::new((Baseline::measure(lab).await?, fix)))
        };
        self.fixed.insert((candidate, Some(fixed.await))).1.clone()
    }

    /// Returns the plan for the world without any fix.
    pub fn plan(&mut self) -> Boxed<'_, Step<Plan>> {
        Box::pin(async move {
            let prepared = self.prepared().await?;
            let mut plan = Plan::of(&prepared.baseline, &self.options).await;
            if !prepared.stopped.is_empty() {
                plan.remarks.push(format!(
                    "Your workloads and code did not run during the audit: {}.",
                    names(&prepared.stopped)
                ));
            }
            Ok(plan)
        })
    }

    /// Runs one case with one seed. With `fix`, the run starts from that candidate's baseline.
    pub fn measure<'a>(
        &'a mut self,
        fix: Option<Candidate>,
        case: &'a Case,
        seed: u32,
    ) -> Boxed<'a, Step<Measurement>> {
        Box::pin(async move {
            match fix {
                None => attempts::run(&self.prepared().await?.baseline, case, seed, &self.options).await,
                Some(fix) => {
                    attempts::run(
                        &self.fixed(fix).await.ok_or("the fix is unknown")??.0,
                        case,
                        seed,
                        &self.options,
                    )
                    .await
                }
            }
        })
    }

    /// Returns a scenario that reproduces one of the witnesses. If none replays, it tries new runs.
    async fn scenario(&mut self, witnesses: &[Witness]) -> Option<String> {
        let prepared = self.prepared().await.ok()?;
        if containers::start_failure(prepared.baseline.world(), &prepared.baseline.layout.nodes).is_some() {
            return None;
        }
        let prologue =
            self.prologue.get_or_insert_with(|| Prologue::of(prepared.baseline.world())).as_ref()?;
        for witness in witnesses {
            let text = prologue.shortest(&prepared.baseline, witness).await;
            if !text.is_empty() {
                return Some(text);
            }
        }
        for witness in witnesses {
            let runs = RERUNS_MAX.div_ceil(witnesses.len() as u32);
            if let Some(text) = self.rerun(&prepared.settled.world, witness, runs).await {
                return Some(text);
            }
        }
        None
    }

    /// Tries to reproduce a witness's symptom with further seeds.
    ///
    /// A scenario has generated data and other passwords, which change the timing, so the original run may
    /// not replay. These runs start from the scenario's own world instead, and therefore replay exactly.
    async fn rerun(&self, settled: &World, witness: &Witness, runs: u32) -> Option<String> {
        let (case, seed) = witness.run.origin.as_ref()?;
        let (prologue, baseline) = Prologue::replayed(settled, witness.run.addresses).await?;
        // This step keeps the witness's choice of pod addresses, which depends on the seed.
        for seed in (*seed..).step_by(attempts::ADDRESSES.len()).take(runs as usize) {
            let Ok(run) = attempts::run(&baseline, case, seed, &self.options).await else { continue };
            for symptom in run.symptoms.iter().filter(|it| it.cause == witness.symptom.cause).take(1) {
                let text = prologue.shortest(&baseline, &Witness::of(symptom, Some(&run))).await;
                if !text.is_empty() {
                    return Some(text);
                }
            }
        }
        None
    }

    /// Executes a job.
    pub fn run(&mut self, job: Job) -> Boxed<'_, Output> {
        Box::pin(async move {
            match job {
                Job::Plan => Output::Plan(self.plan().await),
                Job::PlanFix(candidate) => Output::PlanFix(match self.fixed(candidate).await {
                    Some(Ok(fixed)) => Some(Ok((Plan::of(&fixed.0, &self.options).await, fixed.1.clone()))),
                    Some(Err(why)) => Some(Err(why)),
                    None => None,
                }),
                Job::Run { fix, at, case, seed } => {
                    Output::Run { at, seed, run: self.measure(fix, &case, seed).await }
                }
                Job::Scenario(cause, witnesses) => {
                    Output::Scenario(cause, self.scenario(&witnesses).await.unwrap_or_default())
                }
            }
        })
    }
}
