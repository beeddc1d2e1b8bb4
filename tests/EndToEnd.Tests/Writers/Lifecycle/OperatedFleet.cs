using Weir.EndToEnd.Tests.Support;
using Weir.Node.Fleet.Cluster.Enrolment;

namespace Weir.EndToEnd.Tests.Writers.Lifecycle;

/// <summary>A host, and what the operator has done to it.</summary>
internal sealed class OperatedHost(FleetNode node, string logPath)
{
    public FleetNode Node => node;

    public string LogPath => logPath;

    public string Id => Membership.Read(node.Storage)!.Id;

    public string Tenant { get; set; } = "t0";

    /// <summary>The only tenant of its token; null for all.</summary>
    public string? LimitedTo { get; set; }

    public bool IsRevoked { get; set; }

    /// <summary>The host whose certificate this clone still uses.</summary>
    public OperatedHost? Original { get; set; }
}

/// <summary>A fleet with one endpoint, and the procedures of the manual.</summary>
internal sealed class OperatedFleet(TrialFleet trial)
{
    private int _hostsAdded;

    public TrialFleet Trial => trial;

    public LineOracle Oracle { get; } = new(trial.Sinks);

    /// <summary>Without the destroyed ones.</summary>
    public List<OperatedHost> Hosts { get; } = [];

    /// <summary>All of them run, and have the cluster key.</summary>
    public List<FleetNode> Writers { get; } = [];

    /// <summary>Restored from before a key rotation.</summary>
    public List<FleetNode> OutdatedWriters { get; } = [];

    /// <summary>Names by id, until the status has reported them.</summary>
    public Dictionary<string, string> DestroyedHosts { get; } = [];

    public LokiSink Sink { get; set; } = trial.Sinks[0];

    public bool IsSinkDown { get; set; }

    /// <summary>The credentials in the writers' configuration, as <c>user:password</c>.</summary>
    public string Account { get; private set; } = "weir:first";

    public async Task StartAsync()
    {
        Sink.Account = Account;
        await AddWriterAsync();
        for (var i = 0; i < 2; i++) await JoinAsync(await CreateHostAsync());
        await WriteLinesAsync();
    }

    public async Task AddWriterAsync()
    {
        var writer = await trial.AddWriterAsync();
        writer.Configuration = DescribeEndpoint();
        await (Writers.Count == 0 ? writer.StartAsync("cluster", "create")
            : writer.JoinAsync(await CreateTokenAsync("--writer")));
        Writers.Add(writer);
        await BackUpAsync(writer);
    }

    /// <summary>Like a snapshot of its disk.</summary>
    public static async Task BackUpAsync(FleetNode writer) => await CopyStorageAsync(writer, GetBackup(writer));

    public static string GetBackup(FleetNode writer) => $"{writer.Storage}-backup";

    public static async Task CopyStorageAsync(FleetNode running, string to)
    {
        await running.Process.FreezeAsync();
        await CopyAsync(running.Storage, to);
        await running.Process.ThawAsync();
    }

    public static async Task CopyAsync(string from, string to)
    {
        if (Directory.Exists(to)) Directory.Delete(to, recursive: true);
        (await Machine.RunAsync("cp", "-a", from, to)).Expect(0);
    }

    public async Task<OperatedHost> CreateHostAsync()
    {
        var node = await trial.AddGuestAsync($"h{_hostsAdded++}");
        var host = new OperatedHost(node, trial.Lines.PathOf(node.Name, FleetLines.Tenants[0]));
        Configure(host);
        Hosts.Add(host);
        return host;
    }

    public static void Configure(OperatedHost host) => host.Node.Configuration = $$"""
        loki.source.file "logs" {
          targets    = [{ __path__ = "{{host.LogPath}}", host = "{{host.Node.Name}}" }]
          forward_to = [loki.process.tenant.receiver]
        }

        loki.process "tenant" {
          stage.tenant { value = "{{host.Tenant}}" }
          forward_to = [loki.write.default.receiver]
        }

        loki.write "default" { }
        """;

    /// <param name="leavesFirst">The host gets a new id.</param>
    public async Task JoinAsync(OperatedHost host, string? limitedTo = null, bool leavesFirst = false)
    {
        if (host.Node.IsRunning) await host.Node.StopAsync();
        if (leavesFirst) (await host.Node.ClusterAsync("leave", "--force")).Expect(0);
        await host.Node.JoinAsync(await CreateTokenAsync(limitedTo is null ? [] : ["--tenant", limitedTo]));
        (host.LimitedTo, host.IsRevoked, host.Original) = (limitedTo, false, null);
        await WaitUntilListedAsync(host);
    }

    public Task WaitUntilListedAsync(OperatedHost host) =>
        Writers[0].ShowsAsync("/api/v1/hosts", "id", host.Id, "status", "alive");

    public bool KnowsWriter(OperatedHost host) => Membership.Read(host.Node.Storage)!.Addresses
        .Intersect(Writers.Select(writer => $"{writer.Machine.Address}:{WriterAddress.PortDefault}")).Any();

    public bool HasKey(OperatedHost host) => Membership.Read(host.Node.Storage)!.SavedFingerprint
        == Membership.Read(Writers[0].Storage)!.SavedFingerprint;

    public async Task<string> CreateTokenAsync(params string[] flags) =>
        (await Writers[0].ClusterAsync(["token", .. flags])).Expect(0);

    /// <summary>Gives the writers the endpoint's current URL and credentials, one after the other.</summary>
    public async Task ReconfigureWritersAsync()
    {
        Account = Sink.Account!;
        foreach (var writer in Writers.Concat(OutdatedWriters))
        {
            writer.Configuration = DescribeEndpoint();
            await writer.ReloadAsync();
        }
    }

    /// <summary>Waits until the hosts have read the lines, which fixes their tenant.</summary>
    public async Task WriteLinesAsync()
    {
        foreach (var host in Hosts.Where(one => one.Node.IsRunning))
        {
            Oracle.Write(host.Node.Name, host.Tenant, host.LogPath, count: 20);
            var length = new FileInfo(host.LogPath).Length;
            await host.Node.MetricAsync("loki_source_file_read_bytes_total", read => read >= length);
        }
    }

    private string DescribeEndpoint() => $$"""
        loki.write "default" {
          endpoint {
            url                = "{{Sink.PushUrl}}"
            remote_timeout     = "5s"
            max_backoff_period = "2s"
            basic_auth {
              username = "{{Account.Split(':')[0]}}"
              password = "{{Account.Split(':')[1]}}"
            }
          }
        }
        """;
}
