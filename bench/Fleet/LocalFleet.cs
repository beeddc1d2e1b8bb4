using System.Globalization;
using Weir.Bench.Throughput;

namespace Weir.Bench.Fleet;

/// <summary>Writers and hosts on loopback, each a process that joins with a token of <c>weir cluster
/// prepare</c>.</summary>
internal sealed class LocalFleet(Setup setup, string name) : IAsyncDisposable
{
    /// <summary>Keeps the lines about each host that joins out of the figures.</summary>
    public const string Quiet = "logging {\n\tlevel = \"warn\"\n}\n\n";

    private readonly string _folder = setup.CreateFolder(name);
    private readonly List<string> _adminAddresses = [];

    public List<MeasuredProcess> Writers { get; } = [];

    public List<MeasuredProcess> Hosts { get; } = [];

    /// <summary>Maps a writer's listen address to the one that hosts call.</summary>
    public Func<string, string> Advertise { get; init; } = address => address;

    /// <summary>Of the first writer.</summary>
    public string AdminAddress => _adminAddresses[0];

    /// <summary>The configuration of the first writer.</summary>
    public string WriterFile => Path.Combine(_folder, "writer-0.alloy");

    public string HostTokenFile => Path.Combine(_folder, "tokens", "hosts", "token");

    /// <summary>Returns when they are one cluster.</summary>
    public Task StartWritersAsync(int count, Uri endpoint) => StartWritersAsync(count, Case.Destination(endpoint));

    /// <inheritdoc cref="StartWritersAsync(int, Uri)"/>
    public async Task StartWritersAsync(int count, string configuration)
    {
        var tokens = Path.Combine(_folder, "tokens");
        string[] addresses = [.. Enumerable.Range(0, count).Select(_ => FindAddress())];
        string[] advertised = [.. addresses.Select(Advertise)];
        await setup.CallAsync(
            ["cluster", "prepare", tokens, .. advertised.SelectMany(one => new[] { "--address", one })]);
        foreach (var address in addresses)
        {
            _adminAddresses.Add(FindAddress());
            Writers.Add(Start(
                $"writer-{Writers.Count}", configuration, Path.Combine(tokens, "writers", "token"),
                _adminAddresses[^1], "--cluster.listen-addr", address, "--cluster.actor-port", $"{Broker.FreePort()}",
                "--cluster.advertise-addr", advertised[Writers.Count]));
            await Setup.AwaitAsync(
                async () => Writers[^1].Exited.IsCompleted ? throw new InvalidDataException("a writer has ended")
                    : await ReadMetricAsync("weir_fleet_members") == Writers.Count,
                () => $"fewer than {Writers.Count} writers in the cluster");
        }
    }

    /// <param name="sources">Components that send to <c>loki.write.bench</c>.</param>
    public void StartHosts(int count, string sources)
    {
        for (var i = 0; i < count; i++)
            Hosts.Add(Start($"host-{Hosts.Count}", sources + Case.Destination(null), HostTokenFile, "127.0.0.1:0"));
    }

    /// <returns>The sum of its series on the first writer; 0 while that does not answer.</returns>
    public Task<double> ReadMetricAsync(string metric) => ReadMetricAsync(metric, AdminAddress);

    /// <returns>The sum of its series on all writers.</returns>
    public async Task<double> SumMetricAsync(string metric) =>
        (await Task.WhenAll(_adminAddresses.Select(address => ReadMetricAsync(metric, address)))).Sum();

    private static async Task<double> ReadMetricAsync(string metric, string address)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        try
        {
            var page = await http.GetStringAsync(new Uri($"http://{address}/metrics"));
            return page.Split('\n').Where(line => line.Split(' ', '{')[0] == metric)
                .Sum(line => double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));
        }
        catch (HttpRequestException)
        {
            return 0;
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var nodes in new[] { Hosts, Writers })
        {
            await Task.WhenAll(nodes.Select(node => node.StopAsync()));
            foreach (var node in nodes) node.Dispose();
        }
    }

    private static string FindAddress() => $"127.0.0.1:{Broker.FreePort()}";

    private MeasuredProcess Start(string node, string configuration, string token, string admin, params string[] flags)
    {
        var file = Path.Combine(_folder, $"{node}.alloy");
        File.WriteAllText(file, Quiet + configuration);
        return new MeasuredProcess(setup.Weir,
        [
            "run", file, "--storage.path", Path.Combine(_folder, node), "--server.http.listen-addr", admin,
            "--cluster.token-file", token, "--cluster.node-name", node, .. flags,
        ]);
    }
}
