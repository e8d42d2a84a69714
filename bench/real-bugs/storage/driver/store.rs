use json::{object, JsonValue};
use std::panic::{catch_unwind, AssertUnwindSafe};

/// Answers the operations of `workload: store` in four threads, until the input ends. `failed` follows the answer to an
/// error.
pub fn serve(perform: impl Fn(&JsonValue) -> Result<JsonValue, String> + Sync, failed: impl Fn(&str) + Sync) {
    let next = || {
        let mut line = String::new();
        std::io::stdin().read_line(&mut line).unwrap();
        json::parse(&line).ok()
    };
    let answer_all = || {
        while let Some(op) = next() {
            let id = op["id"].clone();
            match perform(&op) {
                Ok(value) => println!("{}", object! {"id": id, "type": "ok", "value": value}.dump()),
                Err(error) => {
                    println!("{}", object! {"id": id, "type": "info", "error": error.as_str()}.dump());
                    failed(&error);
                }
            }
        }
    };
    // A panic ends the process, as it would in the main thread.
    let work = || catch_unwind(AssertUnwindSafe(answer_all)).unwrap_or_else(|_| std::process::exit(101));
    std::thread::scope(|scope| {
        for _ in 0..4 {
            scope.spawn(work);
        }
    });
}
