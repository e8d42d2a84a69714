-- Sets a key to the second argument if it has the first. Returns 1 if so, and otherwise 0.
if redis.call('GET', KEYS[1]) ~= ARGV[1] then
    return 0
end
redis.call('SET', KEYS[1], ARGV[2])
return 1
