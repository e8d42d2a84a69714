-- It syncs every write, and takes a snapshot every five seconds.
box.cfg{listen = 3301, memtx_memory = 32 * 2^20, wal_mode = 'fsync', checkpoint_interval = 5, checkpoint_count = 1}
box.schema.space.create('elements', {if_not_exists = true}):create_index('primary', {if_not_exists = true})
box.schema.user.grant('guest', 'super', nil, nil, {if_not_exists = true})
