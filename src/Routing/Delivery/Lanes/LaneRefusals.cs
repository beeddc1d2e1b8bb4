using System.Globalization;
using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Writers;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>What an endpoint refused of a lane for good: in all, and lately. Any thread.</summary>
internal sealed class LaneRefusals(LaneKey lane, TimeProvider time)
{
    /// <summary>Marks a refusal whose count includes samples that the endpoint has stored.</summary>
    public const string PartlyStored = "are partly stored, and all of them become dead letters";

    private static readonly TimeSpan BucketTime = TimeSpan.FromMinutes(1);

    private static readonly int Buckets = (int)(LaneStatus.Lately / BucketTime);

    private readonly Lock _gate = new();
    private readonly long[] _lately = new long[Buckets];
    private readonly long _startedAt = time.GetTimestamp();
    private long _bucket;
    private long _all;
    private string _last = "";

    /// <param name="detail">What the endpoint said.</param>
    public void Add(int entries, string reason, int status, string detail)
    {
        lock (_gate)
        {
            Advance();
            _all += entries;
            _lately[_bucket % Buckets] += entries;
            var answer = status > 0 ? string.Create(CultureInfo.InvariantCulture, $"status {status}: ") : "";
            var said = detail.AsSpan().Trim().IsEmpty ? reason : detail.Trim();
            var areSamples = FragmentKinds.Of(lane.Destination) == FragmentKind.RemoteWrite;
            var fate = areSamples && reason == DropReason.PartlyStored ? PartlyStored : "become dead letters";
            _last = $"{FragmentKinds.ContentOf(lane.Destination)} {fate} ({answer}{said})";
        }
    }

    /// <summary>It is sent again. Refused anew, its entries would count twice.</summary>
    public void TakeBack(RefusedLetter letter)
    {
        lock (_gate)
        {
            Advance();
            _all = Math.Max(_all - letter.Entries, 0);
            long rest = time.GetUtcNow() - letter.At < LaneStatus.Lately ? letter.Entries : 0;
            for (var age = 1; age <= Buckets; age++) // the oldest first
            {
                ref var bucket = ref _lately[(_bucket + age) % Buckets];
                var taken = Math.Min(bucket, rest);
                (bucket, rest) = (bucket - taken, rest - taken);
            }
        }
    }

    public LaneStatus AddTo(LaneStatus status)
    {
        lock (_gate)
        {
            if (_all == 0) return status;
            Advance();
            var lately = _lately.Sum();
            return status with
            {
                RefusedEntries = _all, RefusedLately = lately, LastRefusal = lately > 0 ? _last : "",
                LastError = status.LastError.Length == 0 && lately > 0 ? _last : status.LastError,
            };
        }
    }

    /// <summary>Forgets what is no longer late.</summary>
    private void Advance()
    {
        var now = (long)(time.GetElapsedTime(_startedAt) / BucketTime);
        for (var passed = Math.Min(now - _bucket, Buckets); passed > 0; passed--)
            _lately[(now - passed + 1) % Buckets] = 0;
        _bucket = now;
    }
}
