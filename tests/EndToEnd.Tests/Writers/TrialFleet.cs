using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Weir.EndToEnd.Tests.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>Two endpoints, and writers and hosts on machines of their own.</summary>
internal sealed class TrialFleet : IAsyncDisposable
{
    /// <summary>Of the endpoints.</summary>
    public const string Password = "only-writers-know-this";

    public static readonly bool IsLong = Environment.GetEnvironmentVariable("WEIR_LONG") == "1";

    private readonly ConcurrentQueue<FleetNode> _nodes = new();
    private readonly Machine _switch;
    private readonly Action<string> _say;

    private TrialFleet(Machine hub, LokiSink[] sinks, Action<string> say)
    {
        (_switch, Sinks, _say) = (hub, sinks, say);
        Lines = new FleetLines(Folder, sinks);
    }

    public string Folder { get; } = Directory.CreateTempSubdirectory("weir-writers-").FullName;

    public IReadOnlyList<LokiSink> Sinks { get; }

    public FleetLines Lines { get; }

    public List<FleetNode> Writers { get; } = [];

    public List<FleetNode> Hosts { get; } = [];

    /// <summary>Of the next writers. A lane whose writer has died waits for that long and 7 s.</summary>
    public string PushTimeout { get; set; } = "3s";

    /// <summary>Of the next nodes.</summary>
    public bool IsIPv6Only { get; set; }

    /// <summary>As <c>NAME=value</c>, for the nodes that are added later.</summary>
    public List<string> Variables { get; } = [];

    public string HostToken { get; private set; } = "";

    /// <summary>Runs a trial with a fleet of its own. When it fails, the output has the logs of all nodes.</summary>
    public static async Task TryAsync(
        ITestOutputHelper output, Func<TrialFleet, Task> trial,
        [CallerArgumentExpression(nameof(trial))] string name = "")
    {
        await using var fleet = new TrialFleet(
            await Machine.CreateSwitchAsync(), [await LokiSink.StartAsync(), await LokiSink.StartAsync()],
            text => output.WriteLine($"{TimeProvider.System.GetUtcNow():HH:mm:ss.f} {name}: {text}"));
        fleet.Say("begins");
        var trying = Task.Run(() => trial(fleet));
        await trying.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        fleet.Say(trying.Exception is { } failure ? $"fails: {failure.InnerException}" : "passes");
        if (!trying.IsCompletedSuccessfully)
            foreach (var node in fleet._nodes) fleet.Say($"log of {node.Name}\n{node.Log}");
        await trying;
    }

    public void Say(string text) => _say(text);

    /// <summary>A writer that has yet to be started.</summary>
    public async Task<FleetNode> AddWriterAsync()
    {
        var writer = await AddAsync($"w{Writers.Count}", FleetNode.OrdinaryBuild);
        writer.Configuration = DescribeEndpoints(Sinks);
        foreach (var sink in Sinks) writer.Machine.LetOut(sink.PushUrl.Port);
        Writers.Add(writer);
        return writer;
    }

    /// <summary>A host that has yet to be started, and is none of <see cref="Hosts"/>.</summary>
    public async Task<FleetNode> AddGuestAsync(string name)
    {
        var host = await AddAsync(name, WeirProcess.Binary);
        host.Configuration = DescribeFiles(name) + "loki.write \"default\" { }\n";
        Lines.Write(name, 0);
        return host;
    }

    /// <summary>Adds nodes until it has so many.</summary>
    public async Task GrowAsync(int writers, int hosts)
    {
        while (Writers.Count < writers) await AddWriterAsync();
        while (Hosts.Count < hosts) Hosts.Add(await AddGuestAsync($"h{Hosts.Count}"));
    }

    /// <summary>Starts all, and waits for one cluster and a line of each host.</summary>
    public async Task StartAsync(int writers, int hosts)
    {
        await JoinAsync(writers, hosts);
        await UnitedAsync(Writers);
        await Lines.FlowAsync(Hosts);
        Say("lines flow");
    }

    /// <summary>Starts all as a user does, by the commands that the first writer prints.</summary>
    public async Task JoinAsync(int writers, int hosts)
    {
        await GrowAsync(writers, hosts);
        await Writers[0].StartAsync("cluster", "create");
        await Writers[0].Process.SaidAsync("The tokens expire");
        var tokens = Writers[0].Log.Split().Where(word => word.StartsWith("weir1-", StringComparison.Ordinal)).ToList();
        HostToken = tokens[0];
        await Task.WhenAll(Writers.Skip(1).Select(writer => writer.JoinAsync(tokens[1]))
            .Concat(Hosts.Select(host => host.JoinAsync(HostToken))));
    }

    /// <summary>Waits until these writers, and no others, are one cluster.</summary>
    public static Task UnitedAsync(params IReadOnlyList<FleetNode> writers) => Task.WhenAll(
        writers.Select(writer => Eventually.SeeAsync(
            $"a cluster of {writers.Count} on {writer.Name}",
            async () => (Members: await writer.Process.MetricAsync("weir_fleet_members"), writer.LastWarning),
            seen => seen.Members == writers.Count)));

    /// <summary>No packet passes between the two groups.</summary>
    public static Task CutAsync(IReadOnlyList<FleetNode> these, IReadOnlyList<FleetNode> those) =>
        Task.WhenAll(DropAsync(these, those), DropAsync(those, these));

    /// <summary>No packet passes in this direction.</summary>
    public static Task DropAsync(IReadOnlyList<FleetNode> from, IReadOnlyList<FleetNode> to) =>
        Task.WhenAll(to.Select(node => node.Machine.DropFromAsync(from.Select(one => one.Machine.Address))));

    public Task HealAsync() => Task.WhenAll(Writers.Concat(Hosts).Select(node => node.Machine.HealAsync()));

    /// <summary>The sources of a host. They forward to <c>loki.write.default</c>.</summary>
    public string DescribeFiles(string host)
    {
        var targets = FleetLines.Tenants.Select(tenant =>
            $$"""{ __path__ = "{{Lines.PathOf(host, tenant)}}", tenant = "{{tenant}}", host = "{{host}}" }""");
        return $$"""
            loki.source.file "logs" {
              targets    = [{{string.Join(", ", targets)}}]
              forward_to = [loki.process.tenants.receiver]
            }

            loki.process "tenants" {
              stage.tenant { label = "tenant" }
              forward_to = [loki.write.default.receiver]
            }

            """;
    }

    /// <summary>The destination <c>loki.write.default</c>, with the endpoints e0, e1…</summary>
    public string DescribeEndpoints(IEnumerable<LokiSink> sinks) =>
        $"loki.write \"default\" {{\n{string.Concat(sinks.Select((sink, number) => $$"""
            endpoint {
              name               = "e{{number}}"
              url                = "{{sink.PushUrl}}"
              remote_timeout     = "{{PushTimeout}}"
              min_backoff_period = "100ms"
              max_backoff_period = "2s"
              basic_auth {
                username = "weir"
                password = "{{Password}}"
              }
            }

            """))}}}\n";

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes) await node.DisposeAsync();
        foreach (var sink in Sinks) await sink.DisposeAsync();
        await _switch.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }

    private async Task<FleetNode> AddAsync(string name, string program)
    {
        var node = new FleetNode(name, Folder, await _switch.PlugAsync(IsIPv6Only), program);
        node.Variables.AddRange(Variables);
        _nodes.Enqueue(node);
        return node;
    }
}
