using System.Text.RegularExpressions;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Fleet.RabbitMq;

/// <summary>Checks the cluster's shard count, which is stored on the broker. The first node sets it, and all others
/// must match it, or they would publish fragments to queues that no writer reads.</summary>
/// <remarks>The count is stored as the <c>x-max-length</c> of an empty queue, because the broker keeps and compares
/// queue arguments.</remarks>
internal sealed partial class ShardCount(
    BrokerConnection connection, RabbitMqOptions options, BrokerEvents events, TimeProvider time)
{
    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromSeconds(5);

    private readonly ChangeSignal _changed = new();
    private Fault? _refusal;
    private bool _isAdmitted;

    /// <summary>Why this node may not join the cluster. Null if it may, or if that is not known yet.</summary>
    public Fault? Refusal => Volatile.Read(ref _refusal);

    /// <summary>Waits until the broker has confirmed this node's shard count.</summary>
    public async ValueTask AdmittedAsync(CancellationToken cancel)
    {
        while (true)
        {
            var version = _changed.Version;
            if (Volatile.Read(ref _isAdmitted)) return;
            await _changed.WaitAsync(version, cancel);
        }
    }

    /// <summary>Compares this node's shard count with the broker's on each new connection, and repeats the check while
    /// they differ.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        for (; ; await Task.Delay(AskAgainAfter, time, cancel))
        {
            try
            {
                var open = await connection.GetAsync(cancel);
                var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                open.ConnectionShutdownAsync += (_, _) =>
                {
                    ended.TrySetResult();
                    return Task.CompletedTask;
                };
                Note(await DifferenceAsync(open, cancel));
                if (_isAdmitted && open.IsOpen) await ended.Task.WaitAsync(cancel);
            }
            catch (Exception fault) when (BrokerFault.IsOne(fault) && !cancel.IsCancellationRequested)
            {
                // The connection has ended, which BrokerConnection reports.
            }
        }
    }

    private void Note(string? difference)
    {
        var refusal = difference is null ? null : Classify(difference);
        if (refusal is not null && refusal != _refusal) events.Refused(refusal.Message);
        if (refusal is null && _refusal is not null) events.Admitted();
        Volatile.Write(ref _refusal, refusal);
        Volatile.Write(ref _isAdmitted, refusal is null);
        _changed.Set();
    }

    private Fault Classify(string difference)
    {
        var found = LengthPattern().Match(difference);
        return BrokerFaults.ShardCountDiffers.Create(options.Cluster).With("expected", found.Groups[1].Value)
            .With("unknown", !found.Success).With("shards", options.Shards).With("queue", options.ShardCountQueue);
    }

    /// <returns>The broker's error text, or null if the shard count matches.</returns>
    private async ValueTask<string?> DifferenceAsync(IConnection open, CancellationToken cancel)
    {
        var settings = new Dictionary<string, object?>
        {
            ["x-queue-type"] = "quorum",
            ["x-max-length"] = options.Shards,
        };
        try
        {
            await using var channel = await open.CreateChannelAsync(cancellationToken: cancel);
            await channel.QueueDeclareAsync(
                options.ShardCountQueue, durable: true, exclusive: false, autoDelete: false, settings,
                cancellationToken: cancel);
            return null;
        }
        catch (OperationInterruptedException other)
            when (other.ShutdownReason?.ReplyCode == BrokerFault.PreconditionFailed)
        {
            return other.ShutdownReason.ReplyText;
        }
    }

    [GeneratedRegex("inequivalent arg 'x-max-length' .* but current is '([0-9]+)'")]
    private static partial Regex LengthPattern();
}
