use fjall::{Database, Keyspace, KeyspaceCreateOptions, PersistMode};

fn handle(store: &mut Option<(Keyspace, Database)>, words: &[&str]) -> fjall::Result<String> {
    let mut answer = String::from("ok");
    match (words[0], &store) {
        ("open", _) => {
            // One of several workers would spin, which takes most of the CPU time of a run.
            let db = Database::builder("store").worker_threads(1).open()?;
            let options = || KeyspaceCreateOptions::default().max_memtable_size(8 << 10);
            *store = Some((db.keyspace("items", options)?, db));
        }
        ("write", Some((items, db))) => {
            let mut batch = db.batch().durability(Some(PersistMode::SyncAll));
            for pair in words[1..].chunks(2) {
                match pair[1] {
                    "-" => batch.remove(items, pair[0]),
                    value => batch.insert(items, pair[0], value),
                }
            }
            batch.commit()?;
            answer = "saved".into();
        }
        ("read", Some((items, _))) => {
            for item in items.iter() {
                let (key, value) = item.into_inner()?;
                for word in [key, value] {
                    answer = answer + " " + &String::from_utf8_lossy(&word);
                }
            }
        }
        ("close", _) => *store = None,
        _ => {} // It compacts in the background.
    }
    Ok(answer)
}

fn main() {
    let mut store = None;
    for line in std::io::stdin().lines().map_while(Result::ok) {
        let words: Vec<&str> = line.split(' ').collect();
        let answer = handle(&mut store, &words).unwrap_or_else(|error| format!("error {error:?}"));
        println!("{}", answer.replace('\n', " "));
    }
}
