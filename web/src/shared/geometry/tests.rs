//! Nothing on the stage lies on anything else.

use super::*;
use vitrine_protocol::model::Claim;
use vitrine_protocol::model::{Cluster, Node};

#[test]
fn masters_sit_at_the_middle_of_their_arcs() {
    let l = Layout::of(&Cluster::six());
    assert_eq!(l.size, Size::L);
    let a = l.seats[0];
    assert!((a.at.x - 559.0).abs() < 0.5 && (a.at.y - 227.0).abs() < 0.5, "{a:?}");
    let b = l.seats[1];
    assert!((b.at.x - 436.0).abs() < 0.5 && (b.at.y - 440.0).abs() < 0.5, "{b:?}");
    assert!(l.seats[..3].iter().all(|s| s.on_ring) && l.seats[3..].iter().all(|s| !s.on_ring));
}

#[test]
fn no_two_discs_touch() {
    let l = Layout::of(&Cluster::six());
    for i in 0..6 {
        for j in 0..i {
            let gap = l.seats[i].at.distance(l.seats[j].at) - l.seats[i].r - l.seats[j].r;
            assert!(gap > 12.0, "{i} and {j}: {gap}");
        }
    }
}

#[test]
fn a_promoted_replica_takes_the_seat_on_the_ring() {
    let mut c = Cluster::six();
    c.claims[0].node = 3;
    c.nodes[3].master = true;
    c.nodes[3].replica_of = None;
    let l = Layout::of(&c);
    assert!(l.seats[3].on_ring && !l.seats[0].on_ring);
    assert!((l.seats[3].at.x - 559.0).abs() < 0.5);
}

#[test]
fn before_there_are_slots_every_shard_has_its_place() {
    let mut c = Cluster::six();
    c.claims.clear();
    let l = Layout::of(&c);
    assert!(l.seats[0].on_ring && l.seats[1].on_ring && l.seats[2].on_ring);
}

#[test]
fn a_wall_moves_the_smaller_group_to_a_bay() {
    let mut c = Cluster::six();
    c.groups = vec![vec![0], vec![1, 2, 3, 4, 5]];
    let l = Layout::of(&c);
    assert!(l.seats[0].in_bay && l.seats[0].at.x > l.wall_x.unwrap());
    assert!(l.seats[1..].iter().all(|s| !s.in_bay && s.at.x + s.r < l.wall_x.unwrap()));
}

#[test]
fn chords_keep_away_from_the_dial() {
    let mut c = Cluster::six();
    c.claims = vec![
        Claim { start: 0, end: 8191, node: 0, epoch: 1, accepted: true, served: true },
        Claim { start: 8192, end: 16383, node: 1, epoch: 1, accepted: true, served: true },
    ];
    let l = Layout::of(&c);
    let mid = l.on_chord(0, 1, 0.5);
    assert!(mid.distance(l.centre) > 30.0, "{mid:?}");
    assert_eq!(l.on_chord(0, 1, 0.0), l.seats[0].at);
    assert_eq!(l.on_chord(0, 1, 1.0), l.seats[1].at);
}

/// So many shards of a master and two replicas each.
fn trios(shards: u16) -> Cluster {
    let mut c = Cluster::default();
    for s in 0..shards {
        let m = c.nodes.len() as u16;
        c.nodes.push(Node::sample("m", s, None));
        c.nodes.push(Node::sample("r", s, Some(m)));
        c.nodes.push(Node::sample("r", s, Some(m)));
        let border = |s: u16| u32::from(s) * 16384 / u32::from(shards);
        let (start, end) = (border(s) as u16, (border(s + 1) - 1) as u16);
        c.claims.push(Claim { start, end, node: m, epoch: 1, accepted: true, served: true });
    }
    c
}

#[test]
fn labels_lie_on_no_disc() {
    let mut walled = Cluster::six();
    walled.groups = vec![vec![0], vec![1, 2, 3, 4, 5]];
    for c in [Cluster::six(), walled, trios(3), trios(4), trios(10), trios(16)] {
        let l = Layout::of(&c);
        for index in 0..l.seats.len() {
            for (lines, letters) in
                if l.size == Size::L { [(1, 21), (2, 22), (3, 12)] } else { [(1, 17), (2, 17), (3, 17)] }
            {
                let lines = lines.min(l.lines_max(index));
                for cards in [0, 2] {
                    let (spot, room) = l.label(index, (lines, letters), true, cards, &[]);
                    let hit = l.seats.iter().position(|seat| spot.hits(seat, lines, letters));
                    let seen = format!("{} nodes, {index}, {letters} letters: {spot:?}", l.seats.len());
                    assert_eq!((hit, room), (None, lines), "{seen}");
                }
            }
        }
    }
}

#[test]
fn a_label_has_fewer_lines_rather_than_lying_on_a_disc() {
    let mut c = trios(8);
    c.groups = vec![(4..24).collect(), (0..4).collect()];
    let l = Layout::of(&c);
    let whole = l.label_of(6, (3, 22), true, 0, &[]);
    assert!(l.seats.iter().any(|seat| whole.hits(seat, 3, 22)), "{whole:?}: there is no room for it");
    let (spot, room) = l.label(6, (3, 22), true, 0, &[]);
    assert_eq!(room, 2);
    assert!(!l.seats.iter().any(|seat| spot.hits(seat, room, 22)), "{spot:?}");
}

/// As long as labels usually are.
#[test]
fn labels_lie_under_nothing_that_stands_around_the_ring() {
    let mut walled = Cluster::six();
    walled.groups = vec![vec![0], vec![1, 2, 3, 4, 5]];
    for c in [Cluster::six(), walled, trios(3), trios(4)] {
        let l = Layout::of(&c);
        for index in (0..l.seats.len()).filter(|&index| !l.seats[index].in_bay) {
            for (lines, letters, jury) in [(2, 13, false), (3, 12, false), (3, 16, false), (2, 19, true)] {
                let lines = lines.min(l.lines_max(index));
                let (spot, lines) = l.label(index, (lines, letters), jury, 2, &[]);
                let seen = format!("{} nodes, {index}, {lines} lines: {spot:?}", l.seats.len());
                assert!(!spot.hidden(lines, letters), "{seen} lies under the buttons or the legend");
                // Of twelve nodes, those at the lower left have no other place.
                if letters < 14 && l.seats.len() < 12 {
                    let card = l.cards().iter().take(2).find(|card| spot.meets(card, lines, letters));
                    assert_eq!(card, None, "{seen}");
                }
            }
        }
    }
}

#[test]
fn chords_of_a_crowd_keep_away_from_the_dial() {
    let l = Layout::of(&trios(16));
    assert!((0..48).all(|to| to == 0 || l.on_chord(0, to, 0.5).distance(l.centre) > 60.0));
}

#[test]
fn thirty_nodes_fit() {
    let c = trios(10);
    let l = Layout::of(&c);
    for i in 0..30 {
        assert!(l.seats[i].at.x > 20.0 && l.seats[i].at.x < WIDTH - 20.0);
        assert!(l.seats[i].at.y > 40.0 && l.seats[i].at.y < HEIGHT - 20.0);
        for j in 0..i {
            assert!(l.seats[i].at.distance(l.seats[j].at) > l.seats[i].r + l.seats[j].r + 6.0, "{i} {j}");
        }
    }
}

#[test]
fn the_box_chooses_the_form() {
    let forms =
        [(600.0, 380.0), (599.0, 900.0), (900.0, 196.0), (900.0, 195.0)].map(|size| Form::of(size, false));
    assert_eq!(forms, [Form::Words, Form::Small, Form::Small, Form::Row]);
    assert_eq!(Form::of((640.0, 450.0), true), Form::Full);
    // A window of 1280x720 with the ledger's drawer open: the full form's labels would be 6 pixels high.
    assert_eq!(Form::of((640.0, 292.0), true), Form::Small);
}

#[test]
fn every_form_shows_all_discs_apart_and_on_their_side_of_a_wall() {
    let walled = Cluster { groups: vec![vec![0, 3, 4, 5], vec![1, 2]], ..Cluster::six() };
    for c in [Cluster::six(), walled, trios(1), trios(3), trios(4), trios(10)] {
        for form in [Form::Full, Form::Words, Form::Small, Form::Row] {
            let l = Layout::in_form(&c, form);
            let (left, top, width, height) = l.frame();
            for (i, s) in l.seats.iter().enumerate() {
                let seen = format!("{form:?}, {i} of {}", l.seats.len());
                assert!((left + s.r..left + width - s.r).contains(&s.at.x), "{seen}");
                assert!((top + s.r..top + height - s.r).contains(&s.at.y), "{seen}");
                assert!(l.seats[..i].iter().all(|o| o.at.distance(s.at) > o.r + s.r + 6.0), "{seen}");
                assert_eq!(s.in_bay, l.wall_x.is_some_and(|x| s.at.x > x), "{seen}");
            }
        }
    }
}

#[test]
fn six_servers_are_targets_of_44_pixels_in_the_smallest_box_of_each_form() {
    for size in [(320.0, 70.0), (320.0, 196.0), (600.0, 380.0)] {
        let l = Layout::in_form(&Cluster::six(), Form::of(size, false));
        let (_, _, width, height) = l.frame();
        let scale = f64::min(size.0 / width, size.1 / height);
        assert!((0..6).all(|i| 2.0 * l.reach(i) * scale >= 44.0), "{size:?}: {scale}");
    }
}

#[test]
fn labels_lie_on_no_tag() {
    for form in [Form::Full, Form::Words] {
        let l = Layout::in_form(&Cluster::six(), form);
        for index in 0..6 {
            for (lines, letters) in [(1, 10), (2, 19)] {
                let (spot, lines) = l.label(index, (lines, letters), false, 0, &[]);
                assert!(
                    !l.seats.iter().any(|seat| spot.hits_tag(seat, lines, letters)),
                    "{form:?}, {index}: {spot:?}"
                );
            }
        }
    }
}

#[test]
fn the_labels_of_a_new_shard_do_not_meet() {
    let mut c = Cluster::six();
    c.nodes.extend([Node::sample("redis-8", 3, None), Node::sample("redis-7", 3, Some(6))]);
    c.claims.push(Claim { start: 15010, end: 15027, node: 6, epoch: 2, accepted: true, served: true });
    let l = Layout::in_form(&c, Form::Words);
    let (spot, lines) = l.label(7, (2, 15), false, 1, &[]);
    let replica = PlacedLabel { spot, lines, letters: 15 };
    assert!(l.label(6, (1, 7), false, 1, &[]).0.lies_on(&replica, 1, 7), "by itself it takes the same place");
    let (master, _) = l.label(6, (1, 7), false, 1, &[replica]);
    assert!(!master.lies_on(&replica, 1, 7), "{replica:?} {master:?}");
    assert!(l.seats.iter().all(|seat| !master.hits(seat, 1, 7)), "{master:?}");
}
