-- The workload `set` on a space of Tarantool.
local json = require('json')
local server
for line in io.lines() do
    require('fiber').yield() -- This updates the clock of the event loop, from which timeouts count.
    local op = json.decode(line)
    server = server or require('net.box').connect(op.node, 3301)
    local ok, result = pcall(function()
        local space = server.space.elements
        return op.f == 'add' and {space:insert{op.value}} or space:select()
    end)
    if ok then
        print(json.encode{type = 'ok', value = require('fun').map(function(row) return row[1] end, result):totable()})
    else
        assert(result.code == box.error.READONLY, result)
        print(json.encode{type = 'fail', error = 'this node is a replica'})
    end
end
