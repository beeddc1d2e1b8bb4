using Weir.Node.Application.Wiring;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Application.Wiring;

/// <summary>Runs the text of a configuration with the node's own components, and keeps the lines that come out.
/// </summary>
/// <remarks>In the text, <c>FOLDER</c> is a folder of the test, <c>OUT</c> the receiver that keeps the lines, and
/// <c>RULES(name)</c> are rules that copy the label <c>name</c> to <c>copy</c>.</remarks>
internal sealed class ConfiguredGraph : IAsyncDisposable
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(10);

    private readonly CancellationTokenSource _stop = new();
    private readonly NodeDelivery _delivery;
    private readonly ComponentFactory _factory;
    private readonly Graph _graph;
    private readonly Task _running;

    public ConfiguredGraph(TimeProvider? time = null)
    {
        time ??= TimeProvider.System;
        var events = Events = new NodeEvents(Log, Metrics);
        ProcessLog = new ProcessLog(TextWriter.Null, time);
        var own = new OwnLogSource(ProcessLog, Labels, time, Metrics);
        _delivery = new NodeDelivery(new MemorySpool(), Labels, events, TimeProvider.System, new Random(1));
        _factory = new ComponentFactory(ProcessLog, own, Access, _delivery, time);
        Makers["loki.echo"] = host => new Output(host, Receiver);
        _graph = new Graph(
            (name, host) => Makers.TryGetValue(name, out var make) ? make(host) : _factory.Make(name, host),
            Labels, events, time);
        _running = Task.WhenAll(StartDeliveryAsync(), _graph.RunAsync(_stop.Token), own.RunAsync(_stop.Token));
    }

    public ConfigurationReader Reader { get; init; } = new(Stability.Experimental, new ConfigurationFormat());

    public string Folder { get; } = Directory.CreateTempSubdirectory("weir-graph-").FullName;

    /// <summary>Components that the test makes itself, because they need a fake.</summary>
    public Dictionary<string, Func<IComponentHost, IComponent>> Makers { get; } = [];

    public CollectingReceiver Receiver { get; } = new();

    public RecordingLog Log { get; } = new();

    public NodeEvents Events { get; }

    public ProcessLog ProcessLog { get; }

    public MetricRegistry Metrics { get; } = new();

    public LabelSets Labels { get; } = new();

    public AdminAccess Access { get; } = new(new HttpBlockOptions());

    public IEnumerable<string> Ids => _graph.Components.Select(component => component.Id);

    public ComponentState this[string id] => _graph.Components.Single(component => component.Id == id);

    /// <summary>Writes a file whole, under another name first.</summary>
    public string Write(string name, string text)
    {
        var path = Path.Combine(Folder, name);
        File.WriteAllText(path + ".new", text.Replace("FOLDER", Folder, StringComparison.Ordinal));
        File.Move(path + ".new", path, overwrite: true);
        return path;
    }

    public ReadConfiguration Read(string text) => Reader.Read([new SourceFile("main.alloy", Expand(text))]);

    /// <returns>The errors, a line each.</returns>
    public async Task<string> TryLoadAsync(string text)
    {
        var read = Read(text);
        return string.Join('\n', read.Plans is null ? read.Errors : await _graph.LoadAsync(read.Plan, default));
    }

    public async Task LoadAsync(string text) => Assert.Empty(await TryLoadAsync(text));

    /// <summary>Waits for so many entries. Each is shown as its line and its labels.</summary>
    public async Task<string[]> EntriesAsync(int count = 1)
    {
        await Receiver.LinesAsync(count);
        return [.. Receiver.Entries.Select(entry => $"{entry.Line} {entry.Stream.Replace("\"", "")}")];
    }

    public Task HealthAsync(string id, string part) =>
        UntilAsync($"{id} says \"{part}\"", () => this[id].Health.Message.Contains(part, StringComparison.Ordinal));

    public Task PositionAsync(string component, string key) =>
        UntilAsync($"a position of {component}", () => _delivery.Positions.List(component).Any(
            position => position.Source.Key == key && position.Offset > 0));

    /// <summary>Waits for metrics, given as <c>name=sum</c>.</summary>
    public async Task MetricsAsync(params string[] sums)
    {
        foreach (var sum in sums)
            await UntilAsync(sum, () => sum.Split('=') is [var name, var value] && $"{Metrics.Sum(name)}" == value);
    }

    /// <summary>Waits for what gives no signal.</summary>
    public async Task UntilAsync(string what, Func<bool> holds)
    {
        var start = TimeProvider.System.GetTimestamp();
        using var timer = new PeriodicTimer(LookEvery);
        while (!holds())
        {
            if (TimeProvider.System.GetElapsedTime(start) > Signals.Patience)
                throw new TimeoutException($"not seen: {what}; the log: {string.Join('\n', Log.Lines)}");
            await timer.WaitForNextTickAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        Receiver.Open();
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _graph.DisposeAsync();
        await _delivery.DisposeAsync();
        _factory.Dispose();
        _stop.Dispose();
        Directory.Delete(Folder, recursive: true);
    }

    private async Task StartDeliveryAsync() => await _delivery.StartAsync(default);

    private string Expand(string text)
    {
        text = text.Replace("FOLDER", Folder).Replace("[OUT]", "[loki.echo.out.receiver]") + "\nloki.echo \"out\" { }";
        if (text.Split("RULES(") is not [var before, var rest] || rest.Split(')', 2) is not [var name, var after])
            return text;
        return $$"""
            {{before}}loki.relabel.copy.rules{{after}}
            loki.relabel "copy" {
              forward_to = []
              rule {
                source_labels = ["{{name}}"]
                target_label  = "copy"
              }
            }
            """;
    }

    private sealed class Output(IComponentHost host, ILogsReceiver receiver) : Component<EchoOptions>(host)
    {
        protected override ValueTask ApplyAsync(EchoOptions options, CancellationToken cancel)
        {
            Host.Export(new EchoExports { Receiver = receiver });
            return ValueTask.CompletedTask;
        }
    }
}
