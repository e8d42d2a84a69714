// A node for test_coverage.py, which reads the comments at the ends of lines.
#[inline(never)]
fn journal_append() {
    println!("append"); // reached
}

#[inline(never)]
fn repair_all() {
    println!("repair"); // missed
}

fn main() {
    if std::env::args().count() > 100 {
        repair_all(); // missed
    }
    loop {
        std::thread::spawn(journal_append); // reached
        std::thread::sleep(std::time::Duration::from_millis(50));
    }
}
