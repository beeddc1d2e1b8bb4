using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>Puts entries that an endpoint has permanently rejected into the destination's dead-letter queue.</summary>
internal sealed class DeadLetterBox(ShardContext context, string destination)
{
    // The endpoint's response is truncated to this many characters, so that the message's header keeps room for the
    // names of the node, destination, tenant and endpoint.
    private const int DetailMax = 300;

    private static readonly TimeSpan LimitAskAgainAfter = TimeSpan.FromMinutes(1);

    private readonly string _queue = context.Names.DeadLetters(destination);
    private readonly DeadLetterRoom _room = new(context, destination);

    /// <summary>Stores a dead letter, and returns when the broker has confirmed it, however long that takes. A letter
    /// can combine many fragments, so one that is too large for the broker is split in halves.</summary>
    public async ValueTask KeepAsync(DeadLetter letter, CancellationToken cancel)
    {
        while (!await TryKeepAsync(letter, cancel))
        {
            var whole = new Fragment(default, [], letter.Facts, letter.Body);
            if (PushEntries.Read(FragmentKinds.Of(destination), [whole], context.Encoders)
                is { All: [_, _, ..] all } entries)
            {
                foreach (var half in all.Chunk((all.Length + 1) / 2).Select(entries.Slice))
                    await KeepAsync(letter with { Facts = half.Facts, Body = half.Pieces[0] }, cancel);
                return;
            }

            await WaitForLimitAsync(cancel);
        }
    }

    /// <summary>Keeps a message that cannot be read, unchanged.</summary>
    public async ValueTask KeepDamagedAsync(ReadOnlyMemory<byte> message, string fault, CancellationToken cancel)
    {
        var header = FragmentHeader.WithoutEntries(message.Length);
        while (!await TryKeepAsync(header, Fields(DropReason.Damaged, fault), message, cancel))
            await WaitForLimitAsync(cancel);
    }

    /// <summary>Waits before the next attempt. If a message cannot be split, only an operator can help, by raising the
    /// broker's size limit.</summary>
    private Task WaitForLimitAsync(CancellationToken cancel)
    {
        context.ShardEvents.DeadLetterWaits(destination, PublishOutcome.TooLarge);
        return Task.Delay(LimitAskAgainAfter, context.Time, cancel);
    }

    private ValueTask<bool> TryKeepAsync(DeadLetter letter, CancellationToken cancel) => TryKeepAsync(
        letter.Facts.ToHeader(letter.Lane.Destination),
        Fields(letter.Reason, letter.Detail) with
        {
            Tenant = letter.Lane.Tenant,
            Endpoint = letter.Lane.Endpoint,
            Status = letter.StatusCode,
            Reader = letter.CameWith is { } origin ? origin.Reader.Length > 0 ? origin.Reader : origin.Node : "",
            Source = letter.CameWith?.Source ?? "",
            Hour = letter.CameWith?.Hour ?? 0,
        },
        letter.Body, cancel);

    /// <returns>False if the message is too large for the broker.</returns>
    private async ValueTask<bool> TryKeepAsync(
        FragmentHeader header, FragmentFields fields, ReadOnlyMemory<byte> body, CancellationToken cancel)
    {
        var message = FragmentMessage.Write(header, fields, body.Span);
        for (var failures = 1; ; failures++)
        {
            var outcome = await context.Broker.PublishAsync(_queue, message, cancel);
            if (outcome is PublishOutcome.Confirmed or PublishOutcome.TooLarge)
                return outcome == PublishOutcome.Confirmed;
            if (failures == 1) context.ShardEvents.DeadLetterWaits(destination, outcome);
            if (outcome == PublishOutcome.Refused && await _room.TryPutAsync(message, cancel)) return true;
            await Task.Delay(ShardLimits.RetryAfter, context.Time, cancel);
        }
    }

    /// <summary>Creates the fields of a new letter. The sequence is a number that is unique among this node's letters,
    /// and that every copy of the letter keeps.</summary>
    private FragmentFields Fields(string reason, string detail) => new()
    {
        Node = context.Node,
        Destination = destination,
        Sequence = context.NextLetter(),
        Reason = reason,
        Detail = detail.Length > DetailMax ? detail[..DetailMax] : detail,
        RefusedAt = context.Time.GetUtcNow().ToUnixTimeMilliseconds(),
    };
}
