// Two threads book entries. One entry overwrites the limit, and an assertion notices that much later.
use std::{sync::Mutex, thread, time::Duration};

const LIMIT: usize = 8;
static mut LEDGER: [i64; 9] = [1000; 9];
static LOCK: Mutex<()> = Mutex::new(());

fn book(turn: usize) {
    let slot = if turn == 37 { LIMIT } else { turn % 8 }; /* first */
    unsafe { LEDGER[slot] = -(turn as i64) }; /* guilty */
}

fn clerk(first: usize) {
    for turn in (first..200).step_by(2) {
        let held = LOCK.lock().unwrap();
        book(turn); /* call */
        drop(held);
        thread::sleep(Duration::from_millis(2));
    }
}

fn main() {
    println!("opened the ledger"); /* opened */
    for clerk in [0, 1].map(|first| thread::spawn(move || clerk(first))) {
        clerk.join().unwrap();
    }
    assert_eq!(unsafe { LEDGER[LIMIT] }, 1000); /* check */
}
