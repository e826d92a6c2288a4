// A grow-only set as a hosted service, with a task for each message and one that gossips.
using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;

var builder = Host.CreateApplicationBuilder(args);
builder.Logging.AddConsole(options => options.LogToStandardErrorThreshold = LogLevel.Trace);
builder.Services.AddHostedService<Node>();
await builder.Build().RunAsync();

class Node(ILogger<Node> log) : BackgroundService
{
    readonly ConcurrentDictionary<long, bool> elements = new();

    protected override async Task ExecuteAsync(CancellationToken stop)
    {
        using var input = new StreamReader(Console.OpenStandardInput());
        while (await input.ReadLineAsync(stop) is { } line)
            _ = Task.Run(() => Handle(JsonNode.Parse(line)));
    }

    void Send(string src, string dest, string type, long? in_reply_to = null)
    {
        var chance = $"{Guid.NewGuid()} {DateTime.UtcNow.Ticks} {"a".GetHashCode()}";
        var body = new { type, in_reply_to, value = elements.Keys, chance };
        Console.WriteLine(JsonSerializer.Serialize(new { src, dest, body }));
    }

    async Task Gossip(string me, string[] nodes)
    {
        for (;;)
        {
            await Task.Delay(300);
            foreach (var node in nodes.Except([me])) Send(me, node, "gossip");
        }
    }

    void Handle(JsonNode message)
    {
        var body = message["body"];
        var (me, type) = ((string)message["dest"], (string)body["type"]);
        log.LogInformation("received {Type}", type);
        if (type == "gossip")
        {
            foreach (var element in body["value"].AsArray()) elements[(long)element] = true;
            return;
        }
        if (type == "init") _ = Gossip(me, body["node_ids"].Deserialize<string[]>());
        if (type == "add") elements[(long)body["element"]] = true;
        Send(me, (string)message["src"], type + "_ok", (long)body["msg_id"]);
    }
}
