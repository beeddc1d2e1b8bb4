using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Kafka;

/// <summary><c>loki.source.kafka</c>: reads topics as a consumer group member. If the consumer cannot be created, for
/// example without the library or a certificate, the component reports a fault and retries.</summary>
/// <seealso href="docs/decisions/0065-kafka.md"/>
internal sealed class KafkaSource(IComponentHost host, ISourcePositions positions, Func<string, string?> environment)
    : Component<KafkaSourceOptions>(host), IProgressSource
{
    private static readonly Backoff Retries = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));

    private readonly KafkaMetrics _metrics = new(host.Events, host.Id);
    private readonly RunningArguments<KafkaSourceOptions> _arguments = new();
    private volatile GroupMember? _member;

    /// <inheritdoc cref="KafkaContext.IsTrial"/>
    public bool IsTrial { get; init; }

    /// <summary>A <see cref="KafkaStatus"/>.</summary>
    public override object? Status =>
        _arguments.Current is { } options ? new KafkaStatus(options.Group, _member?.Partitions ?? []) : null;

    public SourceProgress ReadProgress() => _member?.ReadProgress() ?? SourceProgress.None;

    /// <inheritdoc/>
    public override async Task RunAsync(CancellationToken cancel)
    {
        var failures = 0;
        await _arguments.RunAsync(async (options, either) =>
        {
            try
            {
                // librdkafka's calls block and run callbacks, so the member gets a dedicated thread.
                await Task.Factory.StartNew(
                    () => Read(options, () => failures = 0, either),
                    either, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            }
            catch (ComponentException failed)
            {
                _metrics.CountError("setup");
                Host.Report([failed.Fault ?? KafkaFaults.SettingsUnusable.Create().With("error", failed.Message)]);
                await Task.Delay(Retries.Delay(++failures), Time, either);
            }
        }, cancel);
    }

    /// <inheritdoc/>
    protected override ValueTask ApplyAsync(KafkaSourceOptions options, CancellationToken cancel) =>
        _arguments.ReplaceAsync(options, goesOn: _arguments.Current?.JoinsLike(options) == true);

    private void Read(KafkaSourceOptions options, Action opened, CancellationToken cancel)
    {
        _member = null;
        KafkaLibrary.Load();
        var context = new KafkaContext(Host, positions, _metrics, () => _arguments.Current!, environment)
        {
            IsTrial = IsTrial,
        };
        using var member = new GroupMember(context, options, cancel);
        opened();
        _member = member;
        member.Run();
    }
}
