//! The checks of a history can fail.

use super::*;

#[test]
fn each_kind_of_anomaly_is_found() {
    let at = Duration::from_secs;
    let write = |seen: &[i64], began| Write {
        steps: vec![Step::ReadList { list: 0 }, Step::Append { list: 0 }],
        results: vec![seen.to_vec()],
        began: at(began),
        ended: at(began + 5),
        outcome: Outcome::Acknowledged,
        ..Write::default()
    };
    let read = |seen: &[i64], began| Read {
        steps: vec![Step::ReadList { list: 0 }],
        results: vec![seen.to_vec()],
        began: at(began),
        ended: at(began + 1),
        level: Level::Strong,
    };
    let commit = |number, values: &[i64]| Commit {
        timestamp: number,
        numbers: vec![number],
        changed_lists: [(0, values.to_vec())].into(),
    };
    let valid = History {
        writes: [(1, write(&[], 10)), (2, write(&[1], 20))].into(),
        reads: vec![read(&[1], 20), read(&[1, 2], 21)],
        stream: vec![commit(1, &[1]), commit(2, &[1, 2])],
        ..History::default()
    };
    valid.check(&mut Counts::default()).unwrap();

    let fails_with = |words: &str, change: &dyn Fn(&mut History)| {
        let mut history = valid.clone();
        change(&mut history);
        let error = history.check(&mut Counts::default()).unwrap_err();
        assert!(error.contains(words), "{error}");
    };
    fails_with("2 0 times", &|history| history.stream.truncate(1));
    fails_with("2 2 times", &|history| history.stream.push(commit(2, &[1, 2, 2])));
    fails_with("Refused", &|history| {
        history.writes.get_mut(&2).unwrap().outcome = Outcome::Refused
    });
    fails_with("should have read", &|history| {
        history.writes.extend([(2, write(&[], 20))])
    });
    fails_with("acknowledged before", &|history| {
        history.writes.extend([(2, write(&[1], 0))])
    });
    fails_with("should have written", &|history| history.stream[1] = commit(2, &[2]));
    fails_with("2 0 times", &|history| {
        history.writes.get_mut(&2).unwrap().outcome = Outcome::AcknowledgedByLeader;
        history.stream.truncate(1);
    });
    fails_with("ignored the lock", &|history| {
        history.writes.get_mut(&1).unwrap().lock = Some((0, at(11)..at(30)));
    });
    fails_with("without its predecessor", &|history| {
        history.writes.get_mut(&1).unwrap().follows = Some(2);
    });
    fails_with("despite their constraint", &|history| {
        history
            .writes
            .get_mut(&2)
            .unwrap()
            .steps
            .extend([Step::CreateTag { key: 0 }; 2]);
        history.unique_tags.push(at(0)..at(30));
    });
    for (seen, level) in [
        (&[1][..], Level::ReadYourWrites(2)),
        (&[], Level::AsOf(1)),
        (&[1, 2], Level::AsOf(1)),
    ] {
        fails_with("no state", &|history| {
            history.reads.push(Read {
                level,
                ..read(seen, 30)
            })
        });
    }
    // These reads are stale, from the future, and older than an earlier read.
    for wrong in [read(&[], 16), read(&[1, 2], 16), read(&[1], 23)] {
        fails_with("no state", &|history| history.reads.push(wrong.clone()));
    }
}
