// Small programs with the mechanisms of published bugs. The first argument names one, and a second corrects it.
use std::collections::BTreeMap;
use std::sync::{mpsc, RwLock};
use std::thread;

// TiKV, issue 16340: the guard in the head of a `match` lives on while an arm reads again.
fn tikv(corrected: bool) {
    let locks = RwLock::new(BTreeMap::from([(0, 0)]));
    let is_valid = |table: &BTreeMap<i32, i32>| table.contains_key(&0);
    thread::scope(|scope| {
        scope.spawn(|| {
            for _ in 0..5 {
                let found = if corrected {
                    let table = locks.read().unwrap();
                    is_valid(&table).then(|| table.len())
                } else {
                    match is_valid(&locks.read().unwrap()) {
                        true => Some(locks.read().unwrap().len()),
                        false => None,
                    }
                };
                assert!(found.is_some());
            }
        });
        scope.spawn(|| (1..5).for_each(|key| _ = locks.write().unwrap().insert(key, key)));
    });
}

// Turso, pull request 3132: a reader of the log holds its lock until a completion, which takes it again.
fn turso(corrected: bool) {
    let log = &RwLock::new(vec![1]);
    let (requests, queue) = mpsc::channel::<mpsc::Sender<i32>>();
    thread::scope(|scope| {
        scope.spawn(move || queue.iter().for_each(|done| done.send(log.read().unwrap()[0]).unwrap()));
        scope.spawn(move || {
            let (done, frame) = mpsc::channel();
            let shared = log.read().unwrap();
            requests.send(done).unwrap();
            let _held = (!corrected).then_some(shared);
            assert_eq!(frame.recv().unwrap(), 1);
        });
        scope.spawn(move || {
            thread::sleep(std::time::Duration::from_millis(2));
            log.write().unwrap().push(2);
        });
    });
}

fn main() {
    let words: Vec<String> = std::env::args().collect();
    (if words[1] == "tikv" { tikv } else { turso })(words.len() > 2);
}
