name: unnamed-hang
summary: a test of a worker ends
programs:
  test: ./subject
  test-limit: 5s
  stall: 0
