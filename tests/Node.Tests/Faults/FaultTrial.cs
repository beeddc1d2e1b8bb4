using System.Diagnostics;
using System.Text.RegularExpressions;
using Weir.Node.Application.Wiring;
using Weir.Node.Deliver.Spool;
using Weir.Node.Features;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.Tests.Collect.Sources.Files;
using Weir.Node.Tests.Operate;
using Weir.Node.Tests.OperatingSystem.Http.Server;
using Weir.Node.Watch.HostChecks;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Promtail;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Faults;

/// <summary>Runs configuration text in a whole node with a skipping clock, and checks <c>weir status --check</c>. The
/// destination <c>loki.write.out</c> is added to text in Alloy syntax.</summary>
public abstract partial class FaultTrial : OperatorTrial, IAsyncLifetime
{
    private const string Destination =
        "\nloki.write \"out\" {\n endpoint {\n url = \"http://127.0.0.1:1/loki/api/v1/push\"\n }\n }\n";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10), Patience = TimeSpan.FromSeconds(45);

    private readonly ConfigurationReader _reader = new(Stability.Experimental, new ConfigurationFormat());
    private CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    protected SkippingTime Time { get; } = new();

    protected RecordingLog Log { get; } = new();

    protected ScriptedPushClient Loki { get; set; } = new();

    protected IReadOnlyList<string> Lines => [.. Loki.Pushes.SelectMany(push => push.Entries).Select(one => one.Line)];

    /// <summary>The time skipped between two checks. Keep it well below the timeouts of real requests.</summary>
    protected TimeSpan Step { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>Runs before each step, for example to write more lines.</summary>
    protected Func<Task> EachStep { get; set; } = () => Task.CompletedTask;

    /// <summary>Destinations push to their URLs, and not to <see cref="OpenEndpoint"/>.</summary>
    protected bool UsesRealClients { get; set; }

    protected string SpoolPath => Path.Combine(Folder.FullName, "spool");

    protected long SpoolBytesMax { get; set; } = SpoolOptions.BytesDefault;

    private protected FaultyFileSystem FileSystem { get; } = new();

    /// <summary>Null: the node does not check its host.</summary>
    private protected HostMachine? Machine { get; set; }

    private protected BuiltNode Running { get; private set; } = null!;

    protected NodeEvents Events { get; private set; } = null!;

    private protected AdminRig Admin { get; private set; } = null!;

    /// <summary>Of all components, with the notes.</summary>
    private protected IReadOnlyList<Fault> Faults => [.. Running.Running().SelectMany(one => one.Health.Faults)];

    public virtual Task InitializeAsync() => Task.CompletedTask;

    public virtual Task DisposeAsync() => StopAsync();

    /// <summary>Override it for destinations that do not push to Loki.</summary>
    protected virtual IPushClient OpenEndpoint(string destination) => Loki;

    protected async Task StartAsync(string configuration)
    {
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var (log, metrics) = (new ProcessLog(TextWriter.Null, Time), new MetricRegistry());
        var stop = (_stop = new()).Token;
        Events = new NodeEvents(Log, metrics);
        var spool = new SpoolOptions { Directory = SpoolPath, BytesMax = SpoolBytesMax };
        var builder = new NodeBuilder(log, Events, spool)
        {
            Time = Time,
            IsPromtail = () => _reader.IsPromtail,
            Ties = new() { FileSystem = FileSystem, Machine = Machine },
            OpenEndpoint = UsesRealClients ? null : (id, _) => OpenEndpoint(id),
        };
        _running = Task.Run(() => builder.BuildAsync(async node =>
        {
            var context = new AdminContext(log, metrics, Time, node.Delivery, node.Host, node.Running, node.Running,
                () => "", _ => Task.FromResult<IReadOnlyList<string>>([]));
            // Its rate limit follows the skipping clock, because checks come as fast as the machine allows.
            var access = new AdminAccess(new HttpBlockOptions(), AdminToken.None(), isPublic: false, Time);
            await using var admin =
                await AdminRig.StartAsync(access, [.. node.Factory.CreateRoutes(context), .. node.Cluster.Routes]);
            (Running, Admin) = (node, admin);
            await node.Delivery.StartAsync(stop);
            await ReloadAsync(configuration);
            var loops = Task.WhenAll(node.RunAsync(stop), node.Cluster.Participation.RunAsync(stop));
            started.SetResult();
            await loops;
            return 0;
        }));
        await await Task.WhenAny(started.Task, _running);
    }

    /// <summary>A normal stop. The next start uses the same spool.</summary>
    protected async Task StopAsync()
    {
        EachStep = () => Task.CompletedTask;
        await _stop.CancelAsync();
        await Task.WhenAny(_running, Task.Delay(TimeSpan.FromSeconds(1)));
        await UntilAsync("the node to stop", () => _running.IsCompleted);
        await _running;
    }

    protected async Task ReloadAsync(string configuration)
    {
        var file = new SourceFile("main.alloy", configuration);
        var read = _reader.ReadFiles(
            [PromtailFile.IsLikely(file) ? file : new SourceFile(file.Name, configuration + Destination)]);
        var errors = read.Plans is null ? read.Errors : await Running.Graph.LoadAsync(read.Plan, default);
        Assert.True(errors.Count == 0, string.Join('\n', errors));
    }

    /// <summary>Skips time until the check exits with 1 and prints exactly these codes.</summary>
    protected Task ExpectProblemsAsync(params string[] codes) => UntilAsync(
        $"the problems [{string.Join(", ", codes)}]",
        async () => await CheckAsync() == (codes.Length > 0 ? 1 : 0) && PrintedCode().Matches(Output.ToString())
            .Select(code => code.Groups[1].Value).ToHashSet().SetEquals(codes));

    /// <summary>Skips time until the check exits with 0.</summary>
    protected Task ExpectHealthyAsync() => ExpectProblemsAsync();

    /// <summary>Skips this much time, and fails if any check on the way does not exit with 0.</summary>
    protected async Task StayHealthyAsync(TimeSpan duration)
    {
        for (var began = Time.GetTimestamp(); Time.GetElapsedTime(began) < duration; await StepAsync())
            Assert.True(await CheckAsync() == 0, $"{Output}{Errors}");
    }

    protected Task ExpectLineAsync(string part) =>
        UntilAsync($"a line with {part}", () => Lines.Any(line => line.Contains(part, StringComparison.Ordinal)));

    /// <summary>Skips time until the condition holds.</summary>
    protected Task UntilAsync(string what, Func<bool> holds) => UntilAsync(what, () => Task.FromResult(holds()));

    protected async Task UntilAsync(string what, Func<Task<bool>> holds)
    {
        for (var waited = Stopwatch.StartNew(); !await holds(); await StepAsync())
        {
            if (waited.Elapsed > Patience)
                Assert.Fail($"Timed out waiting for {what}.\n{Output}{Errors}{string.Join('\n', Faults)}");
        }
    }

    /// <summary>Skips time until a command or an API request has finished.</summary>
    /// <remarks>The node asks itself for the data, and gives up after five seconds, which a few steps skip. No time is
    /// therefore skipped while it awaits such an answer.</remarks>
    protected async Task<T> SkipUntilFinishedAsync<T>(string what, Task<T> running)
    {
        var requests = Running.Cluster.Participation.Requests;
        await UntilAsync(what, async () =>
        {
            await Signals.PollAsync("the node to answer itself", () => !requests.IsAwaitingAnswer);
            return running.IsCompleted;
        });
        return await running;
    }

    protected Task<int> CheckAsync() => AskAsync("status", "--check");

    /// <summary>Runs a command against the node, and replaces <c>Output</c>.</summary>
    protected Task<int> AskAsync(params string[] arguments)
    {
        Output.GetStringBuilder().Clear();
        return InvokeAsync(Root(), [.. arguments, "--addr", Admin.Address.Authority]);
    }

    private async Task StepAsync()
    {
        await EachStep();
        Time.Skip(Step);
        await Task.Delay(Pause);
    }

    [GeneratedRegex(@"^\S.* \[([a-z0-9_]+\.[a-z0-9_.]+)\]$", RegexOptions.Multiline)]
    private static partial Regex PrintedCode();
}
