mod store;

use json::{array, JsonValue};
use redb::{Database, Error, ReadableDatabase, ReadableTable, TableDefinition};

const TABLE: TableDefinition<&str, &str> = TableDefinition::new("items");

/// Commits a list of `[KEY, VALUE]` as one transaction. A null value deletes.
fn write(db: &Database, changes: &JsonValue) -> Result<JsonValue, Error> {
    let transaction = db.begin_write()?;
    {
        let mut table = transaction.open_table(TABLE)?;
        for change in changes.members() {
            let key = change[0].as_str().unwrap();
            match change[1].as_str() {
                Some(value) => table.insert(key, value)?,
                None => table.remove(key)?,
            };
        }
    }
    transaction.commit()?;
    Ok(JsonValue::Null)
}

fn perform(db: &Database, op: &JsonValue) -> Result<JsonValue, Error> {
    match op["f"].as_str().unwrap() {
        "get" => {
            let table = db.begin_read()?.open_table(TABLE)?;
            let value = table.get(op["key"].as_str().unwrap())?;
            Ok(value.map_or(JsonValue::Null, |value| value.value().into()))
        }
        "scan" => {
            let mut pairs = Vec::new();
            for item in db.begin_read()?.open_table(TABLE)?.iter()? {
                let (key, value) = item?;
                pairs.push(array![key.value(), value.value()]);
            }
            Ok(pairs.into())
        }
        "batch" => write(db, &op["value"]),
        _ => write(db, &array![[op["key"].clone(), op["value"].clone()]]),
    }
}

fn main() -> Result<(), Error> {
    let db = Database::create("store.redb")?;
    write(&db, &array![])?; // This creates the table.
    // After an error of the disk, Octo opens the store again.
    store::serve(|op| perform(&db, op).map_err(|error| error.to_string()), |error| {
        eprintln!("Error: {error}");
        std::process::exit(1)
    });
    Ok(())
}
