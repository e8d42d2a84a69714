-- n1 is the master, and stays so. The other nodes are its replicas.
box.cfg{listen = 3301, memtx_memory = 32 * 2^20, replication = os.getenv('OCTO_NODE') ~= '1' and 'n1:3301' or nil,
        read_only = os.getenv('OCTO_NODE') ~= '1'}
if not box.cfg.read_only then
    box.schema.space.create('elements', {if_not_exists = true}):create_index('primary', {if_not_exists = true})
    box.schema.user.grant('guest', 'super', nil, nil, {if_not_exists = true})
end
