-- One node of tarantool.sh.

local primary = os.getenv("PRIMARY")
local is_primary = os.getenv("HOST") == primary
local _, nodes = os.getenv("HOSTS"):gsub("%S+", "")

box.cfg {
    listen = os.getenv("HOST") .. ":3301",
    work_dir = os.getenv("DATA"),
    log_level = tonumber(os.getenv("LOG_LEVEL") or 5),
    memtx_memory = 64 * 1024 * 1024,
    wal_mode = "fsync",
    read_only = not is_primary,
    replication = not is_primary and primary .. ":3301" or nil,
    replication_synchro_quorum = math.floor(nodes / 2) + 1,
}

-- Each step may be repeated, because the first start can be killed.
if is_primary then
    box.schema.space.create("sets", {is_sync = true, if_not_exists = true})
    box.space.sets:create_index("primary", {parts = {1, "string", 2, "integer"}, if_not_exists = true})
    box.schema.user.grant("guest", "super", nil, nil, {if_not_exists = true})
end
