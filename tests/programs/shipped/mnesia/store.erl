%% Serves transactions on a table that every node has. Requests and replies are lines with an Erlang term.
-module(store).
-export([start/0]).

start() ->
    Nodes = [db@n1, db@n2, db@n3],
    filelib:is_dir(mnesia:system_info(directory)) orelse form(Nodes),
    ok = mnesia:start(),
    ok = mnesia:wait_for_tables([lists], infinity),
    {ok, Listener} = gen_tcp:listen(7000, [{packet, line}, {active, false}, {reuseaddr, true}]),
    accept(Listener).

%% The first node creates the schema and the table. The others wait for that.
form(Nodes) when node() == db@n1 ->
    until(fun() -> mnesia:create_schema(Nodes) == ok end),
    rpc:multicall(Nodes, mnesia, start, []),
    {atomic, ok} = mnesia:create_table(lists, [{disc_copies, Nodes}, {majority, true}]);
form(_) ->
    until(fun() -> lists:member(lists, try mnesia:system_info(tables) catch _:_ -> [] end) end).

until(Test) -> Test() orelse begin timer:sleep(200), until(Test) end.

accept(Listener) ->
    {ok, Socket} = gen_tcp:accept(Listener),
    spawn(fun() -> serve(Socket) end),
    accept(Listener).

serve(Socket) ->
    {ok, Line} = gen_tcp:recv(Socket, 0),
    {ok, Tokens, _} = erl_scan:string(Line),
    {ok, Parts} = erl_parse:parse_term(Tokens),
    Reply = case mnesia:sync_transaction(fun() -> lists:map(fun perform/1, Parts) end) of
        {atomic, Results} -> rpc:multicall(mnesia, sync_log, []), Results;
        {aborted, _} -> null
    end,
    gen_tcp:send(Socket, io_lib:format("~w~n", [Reply])),
    serve(Socket).

perform(["r", Key, null]) -> lists:append([List || {lists, _, List} <- mnesia:read(lists, Key)]);
perform(["append", Key, Value]) -> mnesia:write({lists, Key, perform(["r", Key, null]) ++ [Value]}), Value.
