use fjall::{Database, Keyspace, KeyspaceCreateOptions, PersistMode};

/// Returns the value of the answer. `words` are the key and the value of each change.
fn perform(db: &Database, items: &Keyspace, function: &str, words: &[&str]) -> fjall::Result<String> {
    if function == "scan" {
        let mut pairs = Vec::new();
        for item in items.iter() {
            let (key, value) = item.into_inner()?;
            pairs.push([key, value].map(|word| word.escape_ascii().to_string()));
        }
        return Ok(format!("{pairs:?}"));
    }
    let mut batch = db.batch().durability(Some(PersistMode::SyncAll));
    for change in words.chunks(2) {
        match change {
            [key] | [key, "null"] => batch.remove(items, *key),
            _ => batch.insert(items, change[0], change[1]),
        }
    }
    batch.commit().map(|()| "null".into())
}

fn main() -> fjall::Result<()> {
    // One of several workers would spin, which takes most of the CPU time of a run.
    let db = Database::builder("store").worker_threads(1).open()?;
    let items = db.keyspace("items", || KeyspaceCreateOptions::default().max_memtable_size(8 << 10))?;
    for line in std::io::stdin().lines().map_while(Result::ok) {
        // Keys and values have none of JSON's punctuation.
        let words: Vec<&str> =
            line.split(|c| "{}[]:,\"".contains(c)).filter(|word| !["", "f", "key", "value"].contains(word)).collect();
        match perform(&db, &items, words[0], &words[1..]) {
            Ok(value) => println!("{{\"type\":\"ok\",\"value\":{value}}}"),
            Err(error) => println!("{{\"type\":\"info\",\"error\":{:?}}}", format!("{error:?}")),
        }
    }
    Ok(())
}
