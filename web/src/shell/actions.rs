//! The row of common actions in the default layout of free play.

use super::app::App;
use super::skips::focus_once_shown;
use crate::state::act::Act;
use crate::state::audit::AuditAct;
use crate::state::overlays::Sheet;
use crate::state::selection::Pane;
use crate::state::tray::Tab;
use crate::state::view_options::Panel;
use crate::widgets::markup::icon;
use vitrine_protocol::model::{Cluster, NodeIndex};
use yew::prelude::*;

pub fn view(app: &App, act: &Callback<Act>) -> Html {
    let is_off = app.world.cluster.nodes.is_empty() || app.stopped().is_some();
    let (breaks, loads) = (app.armed.is_some(), app.overlays.tray == Some(Tab::Workloads));
    html! { if app.is_calm() { <Actions {is_off} {breaks} {loads} has_pods={app.world.cluster.kubernetes.is_some()} act={act.clone()} /> } }
}

#[derive(PartialEq, Properties)]
struct Props {
    /// Whether there is no cluster to act on.
    is_off: bool,
    /// Whether the Break card is open.
    breaks: bool,
    /// Whether the workloads are open.
    loads: bool,
    has_pods: bool,
    act: Callback<Act>,
}

#[component]
fn Actions(props: &Props) -> Html {
    let &Props { is_off, breaks, loads, has_pods, ref act } = props;
    html! {
        <section class="actions" aria-label="Actions">
            <button class="btn" id="action-fault" disabled={is_off} aria-expanded={breaks.to_string()}
                onclick={act.reform(move |_| if breaks { Act::Arm(None) } else { Act::Break })}>{ icon("i-bolt") }{ "Inject a fault" }</button>
            <button class="btn" id="action-load" disabled={is_off} aria-expanded={loads.to_string()}
                onclick={act.reform(move |_| toggle_workloads(loads))}>{ icon("i-up") }{ "Add load" }</button>
            if has_pods {
                <button class="btn" id="action-pods" disabled={is_off} onclick={act.reform(|_| Act::Pods)}>{ icon("i-grid") }{ "Manage pods" }</button>
            } else {
                <button class="btn" id="action-node" disabled={is_off} aria-haspopup="dialog"
                    onclick={act.reform(|_| Act::Dialog(Some(Sheet::AddNodes(None))))}>{ icon("i-plus") }{ "Add a node" }</button>
            }
            <button class="btn" id="action-setting" disabled={is_off}
                onclick={act.reform(|_| Act::ChangeSetting)}>{ icon("i-conf") }{ "Change a setting" }</button>
            <button class="btn" id="action-files" disabled={is_off} aria-haspopup="dialog"
                onclick={act.reform(|_| Act::Dialog(Some(Sheet::ChooseFiles)))}>{ icon("i-load") }{ "Open files" }</button>
            <button class="btn" id="action-audit" disabled={is_off} aria-haspopup="dialog" title="Try every failure on copies of this setup"
                onclick={act.reform(|_| Act::Audit(AuditAct::Open))}>{ icon("i-risk") }<span>{ "What breaks" }<span>{ " this setup" }</span>{ "?" }</span></button>
        </section>
    }
}

/// The form is far from its button in the tab order, so the focus follows.
fn toggle_workloads(is_open: bool) -> Act {
    if !is_open {
        focus_once_shown("#tray-panel");
    }
    Act::Tray(Some(Tab::Workloads))
}

/// Returns the node whose settings to show: the selected one if it accepts CONFIG SET, or else the first one that does.
fn node_to_configure(cluster: &Cluster, selected: Option<NodeIndex>) -> Option<NodeIndex> {
    let present = || cluster.present().map(|(index, node)| (index as NodeIndex, node));
    let running = || present().filter(|(_, node)| node.program.holds_data() && node.process.is_up());
    let found = running().find(|(index, _)| Some(*index) == selected).or_else(|| running().next());
    // A node that is down still has a redis.conf to edit.
    found.map(|(index, _)| index).or(selected).or_else(|| present().next().map(|(index, _)| index))
}

impl App {
    /// Opens the inspector on the Pods view.
    pub(super) fn show_pods(&mut self) {
        (self.selection.node, self.selection.plate) = (None, false);
        (self.armed, self.overlays.tray) = (None, None);
        self.overlays.show_sheet(None);
        self.show_panel(Panel::Insp);
        focus_once_shown("#pods");
    }

    /// Opens the Config tab with the focus in its search field.
    pub(super) fn change_setting(&mut self) {
        self.selection.node = node_to_configure(&self.world.cluster, self.selection.node);
        (self.selection.pane, self.selection.plate) = (Pane::Config, false);
        // The Break card hides the inspector, and on a phone so does the tray.
        (self.armed, self.overlays.tray) = (None, None);
        self.show_panel(Panel::Insp);
        focus_once_shown("#config-find");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vitrine_protocol::model::Process;

    #[test]
    fn settings_open_on_a_running_node() {
        let mut cluster = Cluster::six();
        assert_eq!(node_to_configure(&cluster, None), Some(0));
        assert_eq!(node_to_configure(&cluster, Some(4)), Some(4));
        cluster.nodes[0].process = Process::Crashed;
        assert_eq!(node_to_configure(&cluster, Some(0)), Some(1));
        cluster.nodes.iter_mut().for_each(|node| node.process = Process::Crashed);
        assert_eq!([None, Some(2)].map(|selected| node_to_configure(&cluster, selected)), [Some(0), Some(2)]);
        assert_eq!(node_to_configure(&Cluster::default(), None), None);
    }
}
