//! Tables as the panes of the inspector have them.

use yew::prelude::*;

/// A heading with a remark beside it.
pub fn heading(title: &str, remark: &str) -> Html {
    html! { <div class="h3">{ title.to_owned() }<span>{ remark.to_owned() }</span></div> }
}

/// Rows below the names of their columns, under a heading.
pub fn table<const N: usize>(title: &str, remark: &str, head: [&str; N], rows: Vec<[String; N]>) -> Html {
    html! {
        <>
        { heading(title, remark) }
        if rows.is_empty() { <p class="empty">{ "Nothing yet." }</p> } else {
            <table class="keys" aria-label={title.to_owned()}>
                <thead><tr>{ for head.iter().map(|name| html! { <th scope="col">{ name.to_string() }</th> }) }</tr></thead>
                <tbody>{ for rows.into_iter().map(|row| html! { <tr>{ for row.into_iter().map(|cell| html! { <td>{ cell }</td> }) }</tr> }) }</tbody>
            </table>
        }
        </>
    }
}

/// Names with their values, under a heading.
pub fn facts<'a>(title: &str, facts: impl IntoIterator<Item = &'a (String, String)>) -> Html {
    let mut facts = facts.into_iter().peekable();
    html! {
        <>
        { heading(title, "") }
        if facts.peek().is_none() { <p class="empty">{ "Nothing yet." }</p> } else {
            <div class="rows rows--long">{ for facts.map(|(name, value)| html! { <><span>{ name }</span><span>{ value }</span></> }) }</div>
        }
        </>
    }
}

/// What a command says in sentences, under its name.
pub fn said(title: &str, text: &str) -> Html {
    html! { <><div class="h3">{ title.to_owned() }</div><p class="note">{ text.to_owned() }</p></> }
}
