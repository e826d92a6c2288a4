-- The workload set. Reads go to this client's own node. With `ready`, it only asks that node.

local json = require("json")
local net = require("net.box")

local WITHIN = {timeout = 2}
local connections = {}

local function connect(host)
    if connections[host] == nil or not connections[host]:is_connected() then
        if connections[host] ~= nil then connections[host]:close() end
        connections[host] = net.connect(host .. ":3301", {connect_timeout = WITHIN.timeout})
    end
    return connections[host]
end

local function execute(server, request)
    if request["function"] == "add" then
        server:call("box.space.sets:replace", {{request.key, request.arguments[1]}}, WITHIN)
        return {}
    end
    local elements = {}
    for i, tuple in ipairs(server:call("box.space.sets:select", {request.key}, WITHIN)) do
        elements[i] = tuple[2]
    end
    return {elements}
end

local function answer(request)
    local server = connect(os.getenv(request["function"] == "read" and "HOST" or "PRIMARY"))
    if not server:is_connected() then return {type = "fail", note = tostring(server.error)} end
    local has_succeeded, results = pcall(execute, server, request)
    if has_succeeded then return {type = "ok", results = results} end
    return {type = "unknown", note = tostring(results)}
end

if arg[1] == "ready" then
    local status = connect(os.getenv("HOST")):eval("return box.space.sets and box.info.status", {}, WITHIN)
    os.exit(status == "running" and 0 or 1)
end

for line in io.lines() do
    io.stdout:write(json.encode(answer(json.decode(line))), "\n")
    io.stdout:flush()
end
os.exit(0)
