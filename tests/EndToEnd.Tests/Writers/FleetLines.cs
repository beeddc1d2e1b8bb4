using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.RabbitMq;
using Weir.EndToEnd.Tests.Support;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>Writes the log files of hosts, one for each tenant, and knows what of them the endpoints have. Any
/// thread.</summary>
internal sealed class FleetLines(string folder, IReadOnlyList<LokiSink> sinks)
{
    public static readonly string[] Tenants = ["t0", "t1", "t2"];

    private static readonly TimeSpan LoadPause = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Tenant, string Host), int> _written = [];
    private readonly Dictionary<(LokiSink Sink, string Tenant, string Host), int> _arrived = [];
    private readonly Dictionary<LokiSink, int> _counted = [];

    public int Count
    {
        get { lock (_gate) return _written.Values.Sum(); }
    }

    public string PathOf(string host, string tenant) => Path.Combine(folder, $"{host}-{tenant}.log");

    /// <param name="tenant">Null: each.</param>
    public void Write(string host, int lines, string? tenant = null)
    {
        lock (_gate)
        {
            foreach (var one in tenant is null ? Tenants : [tenant])
            {
                var from = _written.GetValueOrDefault((one, host));
                File.AppendAllLines(
                    PathOf(host, one), Enumerable.Range(from, lines).Select(i => $"{host} {i} the request is served"));
                _written[(one, host)] = from + lines;
            }
        }
    }

    /// <summary>Lines of the same form that another source has.</summary>
    public void Expect(string host, string tenant, int lines)
    {
        lock (_gate) _written[(tenant, host)] = lines;
    }

    /// <summary>Writes to all files of the hosts, again and again, for as long as some work takes.</summary>
    public async Task WriteDuringAsync(IReadOnlyList<FleetNode> hosts, Task work)
    {
        while (await Task.WhenAny(work, Task.Delay(LoadPause)) != work)
            foreach (var host in hosts) Write(host.Name, Random.Shared.Next(1, 6));
        await work;
    }

    /// <summary>Waits until a node has read its files and passed their lines on. Its metrics rise earlier,
    /// while a stop would still leave the last batch to the next start.</summary>
    public Task PassedOnAsync(FleetNode node)
    {
        var written = Tenants.Sum(tenant => new FileInfo(PathOf(node.Name, tenant)).Length);
        return Eventually.SeeAsync($"{node.Name} is at {written} bytes", SumPositionsAsync, sum => sum == written);

        async Task<long> SumPositionsAsync()
        {
            var source = await node.GetAsync("/api/v1/components/loki.source.file.logs");
            return JsonNode.Parse(source.Text)!["status"]!.AsArray().Sum(file => (long)file!["position"]!);
        }
    }

    /// <summary>Waits until each endpoint has what is written by now.</summary>
    /// <param name="host">Null: of all.</param>
    /// <param name="tenant">Null: of all.</param>
    public Task ArrivedAsync(string? host = null, string? tenant = null)
    {
        KeyValuePair<(string Tenant, string Host), int>[] wanted;
        lock (_gate)
        {
            wanted = [.. _written.Where(
                one => (host ?? one.Key.Host) == one.Key.Host && (tenant ?? one.Key.Tenant) == one.Key.Tenant)];
        }

        return Eventually.SeeAsync("lines", () => Task.FromResult(string.Join(", ",
            from sink in sinks
            from file in wanted
            let came = CountArrived(sink, file.Key.Host, file.Key.Tenant)
            where came < file.Value
            select $"{came} of {file.Value} of {file.Key}")), missing => missing.Length == 0);
    }

    /// <summary>Writes a line to each file of the hosts, and waits for all of them.</summary>
    /// <returns>How long that took.</returns>
    public async Task<TimeSpan> FlowAsync(params IReadOnlyList<FleetNode> hosts)
    {
        var began = Stopwatch.GetTimestamp();
        foreach (var host in hosts) Write(host.Name, 1);
        await Task.WhenAll(hosts.Select(host => ArrivedAsync(host.Name)));
        return Stopwatch.GetElapsedTime(began);
    }

    /// <returns>The number after the highest one that the endpoint has of a file.</returns>
    public int CountArrived(LokiSink sink, string host, string tenant)
    {
        lock (_gate)
        {
            var counted = _counted.GetValueOrDefault(sink);
            foreach (var arrival in sink.Count > counted ? sink.Arrivals.Skip(counted) : [])
            {
                var words = arrival.Line.Split(' ', 3);
                var (file, next) =
                    ((sink, arrival.Tenant, words[0]), int.Parse(words[1], CultureInfo.InvariantCulture));
                _arrived[file] = Math.Max(_arrived.GetValueOrDefault(file), next + 1);
                counted++;
            }

            _counted[sink] = counted;
            return _arrived.GetValueOrDefault((sink, tenant, host));
        }
    }

    /// <summary>Expects that the endpoint has every line, and in order.</summary>
    /// <returns>How many came again.</returns>
    public int Audit(LokiSink sink)
    {
        var audit = new FleetAudit(sink.Arrivals);
        string wrong;
        lock (_gate) wrong = audit.Missing(_written) + audit.Faults;
        Assert.True(wrong.Length == 0, wrong);
        return audit.Replays;
    }

    /// <summary>Waits for all lines, and expects each once and in order at each endpoint.</summary>
    public async Task ArrivedOnceAsync()
    {
        await ArrivedAsync();
        foreach (var replays in sinks.Select(Audit)) Assert.True(replays == 0, $"{replays} lines arrived twice");
    }
}
