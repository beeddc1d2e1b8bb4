using System.Collections.Concurrent;
using System.Globalization;
using System.Text.RegularExpressions;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Fleet.RabbitMq;

/// <summary>Creates missing queues, and tracks the existing queues whose settings differ from the expected
/// ones.</summary>
internal sealed partial class QueueDeclarations(RabbitMqOptions options, BrokerEvents events, TimeProvider time)
{
    private const string Size = "x-max-length-bytes";

    private readonly ConcurrentDictionary<string, string> _risky = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, bool> _said = new(StringComparer.Ordinal);
    private volatile bool _hasGivenUp;

    /// <summary>Queues from which the broker might discard messages, with the reason.</summary>
    public IReadOnlyList<Fault> Risks => _risky.IsEmpty ? [] : [.. _risky
        .OrderBy(one => one.Key, StringComparer.Ordinal)
        .Select(one => BrokerFaults.QueueUnsafe.Create(one.Key).With("error", one.Value))];

    /// <returns>False if the queue cannot be declared now.</returns>
    public async ValueTask<bool> TryDeclareAsync(
        IConnection connection, string queue, QueueUse use, CancellationToken cancel)
    {
        try
        {
            if (!await TryDeclareGivenUpAsync(connection, cancel)) return false;
            await DeclareAsync(
                connection, queue, QueueSettings.Of(use, options.Sizes, options.GivenUpQueue), cancel);
            return true;
        }
        catch (Exception fault) when (BrokerFault.IsOne(fault) && !cancel.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>Declares the dead-letter queue that receives the messages which reach a delivery limit in other
    /// queues.</summary>
    /// <returns>False if the queue cannot be declared now.</returns>
    public async ValueTask<bool> TryDeclareGivenUpAsync(IConnection connection, CancellationToken cancel)
    {
        if (_hasGivenUp) return true;
        try
        {
            await DeclareAsync(connection, options.GivenUpQueue, QueueSettings.GivenUp(), cancel);
            return _hasGivenUp = true;
        }
        catch (Exception fault) when (BrokerFault.IsOne(fault) && !cancel.IsCancellationRequested)
        {
            return false;
        }
    }

    public async ValueTask<bool> ExistsAsync(IConnection connection, string queue, CancellationToken cancel)
    {
        try
        {
            await using var channel = await connection.CreateChannelAsync(cancellationToken: cancel);
            await channel.QueueDeclarePassiveAsync(queue, cancel);
            return true;
        }
        catch (OperationInterruptedException absent) when (absent.ShutdownReason?.ReplyCode == BrokerFault.NotFound)
        {
            return false;
        }
    }

    /// <summary>Declares a queue. An existing queue is used whatever its settings are, because it may hold
    /// fragments.</summary>
    private async ValueTask DeclareAsync(
        IConnection connection, string queue, Dictionary<string, object?> settings, CancellationToken cancel)
    {
        var exists = await ExistsAsync(connection, queue, cancel);
        var difference = await DifferenceAsync(connection, queue, settings, cancel);
        // The operator may have chosen another size limit, so compare again with that size. All other queue arguments
        // must match.
        if (difference is not null && SizeOf(difference) is { } size)
        {
            Say(queue, difference);
            difference = await DifferenceAsync(
                connection, queue, new Dictionary<string, object?>(settings) { [Size] = size }, cancel);
        }

        if (difference is null) _risky.TryRemove(queue, out _);
        else if (_risky.TryAdd(queue, difference)) events.QueueRisky(queue, difference);
        if (!exists) await Task.Delay(options.NewQueueSettles, time, cancel);
    }

    private void Say(string queue, string difference)
    {
        if (_said.TryAdd(queue, true)) events.QueueDiffers(queue, difference);
    }

    /// <returns>The broker's error text that describes the difference, or null if the settings match.</returns>
    private static async ValueTask<string?> DifferenceAsync(
        IConnection connection, string queue, Dictionary<string, object?> settings, CancellationToken cancel)
    {
        try
        {
            await using var channel = await connection.CreateChannelAsync(cancellationToken: cancel);
            await channel.QueueDeclareAsync(
                queue, durable: true, exclusive: false, autoDelete: false, settings, cancellationToken: cancel);
            return null;
        }
        catch (OperationInterruptedException other)
            when (other.ShutdownReason?.ReplyCode == BrokerFault.PreconditionFailed)
        {
            return other.ShutdownReason.ReplyText;
        }
    }

    /// <returns>The queue's current size limit, or null if the difference concerns another setting.</returns>
    private static long? SizeOf(string difference) =>
        SizePattern().Match(difference) is { Success: true } found
        && long.TryParse(found.Groups[1].ValueSpan, CultureInfo.InvariantCulture, out var size) ? size : null;

    [GeneratedRegex("inequivalent arg 'x-max-length-bytes' .* but current is '([0-9]+)'")]
    private static partial Regex SizePattern();
}
