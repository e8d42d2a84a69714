name: deadlock
summary: a test of transfers ends
programs:
  test: ./subject
  test-limit: 5s
  stall: 0
