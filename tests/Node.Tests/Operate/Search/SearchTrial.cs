using System.Text;
using System.Text.Json;
using Weir.Node.Deliver.Store;
using Weir.Node.Deliver.Store.Parts;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Protocol.Batches;

namespace Weir.Node.Tests.Operate.Search;

/// <summary>A test of searches, with stores in its folder.</summary>
public abstract class SearchTrial : OperatorTrial, IAsyncLifetime
{
    /// <summary>The time of the lines that a <see cref="ClusterRig"/> sends: 2023-11-14T22:13:20Z.</summary>
    private protected const long Sent = 1_700_000_000_000_000_000;

    private protected const long Second = 1_000_000_000;

    private readonly List<LogStore> _stores = [];

    private protected LabelSets Labels { get; } = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync()
    {
        _stores.ForEach(store => store.Dispose());
        return Task.CompletedTask;
    }

    /// <summary>Its blocks are tiny, so that most tests read both blocks and the head.</summary>
    private protected LogStore OpenStore(int blockBytes = 200)
    {
        var limits = new StoreLimits(LogStore.BytesMaxDefault) { BlockBytes = blockBytes };
        _stores.Add(new LogStore(Path.Combine(Folder.FullName, $"store{_stores.Count}.db"), Labels, limits));
        return _stores[^1];
    }

    /// <param name="stream">JSON of the labels.</param>
    /// <param name="entries">With their seconds after <see cref="Sent"/>.</param>
    private protected void Push(LogStore store, string stream, params (int At, string Line)[] entries)
    {
        var values = entries.Select(one => $"[\"{Sent + one.At * Second}\",{JsonSerializer.Serialize(one.Line)}]");
        store.Add(StoreRoutes.DefaultTenant, new PushDecoder(Labels).DecodeJson(Encoding.UTF8.GetBytes(
            $$"""{"streams":[{"stream":{{stream}},"values":[{{string.Join(',', values)}}]}]}""")));
        store.Maintenance.Run();
    }

    /// <summary>Sends lines that stay in the spool, or are refused.</summary>
    private protected static async Task SendAsync(ClusterRig rig, int status, string tenant, params string[] lines)
    {
        await rig.ApplyAsync(("loki", Always(status)), ("other", Always(status)));
        await rig.SendAsync(tenant, lines);
        await rig.UntilAsync($"/api/v1/logs?tenant={tenant}", answer => answer.GetProperty("lines").EnumerateArray()
            .Any(line => $"{line.GetProperty("line")} {line.GetProperty("state")}"
                == $"{lines[^1]} {(status == 400 ? "refused" : "waiting")}"));
    }

    /// <returns>What the command printed, without times and the name of this host.</returns>
    private protected async Task<string> LogsAsync(ClusterRig rig, int exitCode, params string[] arguments)
    {
        Output.GetStringBuilder().Clear();
        Errors.GetStringBuilder().Clear();
        var code = await RunAsync(rig, ["logs", .. arguments]);
        Assert.True(code == exitCode, $"exit code {code}: {Output}{Errors}");
        return string.Join(" | ", Output.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => line.Split(' ', 2)[^1].Replace($"{Host} ", "", StringComparison.Ordinal)));
    }
}
