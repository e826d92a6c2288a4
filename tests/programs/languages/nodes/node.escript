#!/usr/bin/env escript
%% A grow-only set with a process for each message, and one that gossips.
%% OTP has no JSON before version 27, so patterns read the messages.

main(_) ->
    ets:new(elements, [named_table, public]),
    serve(io:get_line("")).

serve(eof) -> ok;
serve(Line) ->
    spawn_link(fun() -> handle(field("type", Line), Line) end),
    serve(io:get_line("")).

matches(Pattern, Text) ->
    case re:run(Text, Pattern, [global, {capture, all_but_first, list}]) of
        {match, Found} -> lists:append(Found);
        nomatch -> []
    end.

field(Name, Line) -> hd(matches(["\"", Name, "\":\"?(\\w+)"], Line)).

items(Name, Line) -> matches("(\\w+)", matches(["\"", Name, "\":\\[(.*?)]"], Line)).

send(Src, Dest, Members) ->
    Value = lists:join(",", [Element || {Element} <- ets:tab2list(elements)]),
    Chance = {rand:uniform(), os:system_time(), os:getpid(), make_ref()},
    io:format("{\"src\":~p,\"dest\":~p,\"body\":{~s,\"value\":[~s],\"chance\":\"~w\"}}~n",
              [Src, Dest, Members, Value, Chance]).

gossip(Me, Nodes) ->
    timer:sleep(300),
    [send(Me, Node, "\"type\":\"gossip\"") || Node <- Nodes, Node /= Me],
    gossip(Me, Nodes).

handle("gossip", Line) -> ets:insert(elements, [{Element} || Element <- items("value", Line)]);
handle(Type, Line) ->
    Me = field("dest", Line),
    case Type of
        "init" -> spawn(fun() -> gossip(Me, items("node_ids", Line)) end);
        "add" -> ets:insert(elements, {field("element", Line)});
        "read" -> ok
    end,
    send(Me, field("src", Line),
         ["\"type\":\"", Type, "_ok\",\"in_reply_to\":", field("msg_id", Line)]).
