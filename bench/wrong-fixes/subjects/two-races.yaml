name: two-races
summary: a test counts two visitors
programs:
  test: ./subject
  test-limit: 5s
  stall: 0
