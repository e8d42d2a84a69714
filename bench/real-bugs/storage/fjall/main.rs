mod store;

use fjall::{Database, Keyspace, KeyspaceCreateOptions, PersistMode};
use json::{array, JsonValue};

fn perform(db: &Database, items: &Keyspace, op: &JsonValue) -> fjall::Result<JsonValue> {
    if op["f"] == "scan" {
        let mut pairs = Vec::new();
        for item in items.iter() {
            let (key, value) = item.into_inner()?;
            pairs.push([key, value].map(|word| String::from_utf8_lossy(&word).into_owned()).to_vec());
        }
        return Ok(pairs.into());
    }
    let changes = if op["f"] == "batch" { op["value"].clone() } else { array![[op["key"].clone(), op["value"].clone()]] };
    let mut batch = db.batch().durability(Some(PersistMode::SyncAll));
    for change in changes.members() {
        let key = change[0].as_str().unwrap();
        match change[1].as_str() {
            Some(value) => batch.insert(items, key, value),
            None => batch.remove(items, key),
        }
    }
    batch.commit().map(|()| JsonValue::Null)
}

fn main() -> fjall::Result<()> {
    // One of several workers would spin, which takes most of the CPU time of a run.
    let db = Database::builder("store").worker_threads(1).open()?;
    let items = db.keyspace("items", || KeyspaceCreateOptions::default().max_memtable_size(8 << 10))?;
    store::serve(|op| perform(&db, &items, op).map_err(|error| format!("{error:?}")), |_| ());
    Ok(())
}
