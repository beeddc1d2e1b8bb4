using Weir.Routing.Delivery.Writers.Backends.Loki.Lookups;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>What an audit knows so far about one hour of one stream. One query at a time changes it.</summary>
/// <param name="absent">Matchers that leave out the known streams that have a label more.</param>
internal sealed class AuditedHour(HourKey key, DoubtfulStream names, string absent, SentHour sent)
{
    public HourKey Key => key;

    public DoubtfulStream Names => names;

    public SentHour Sent { get; set; } = sent;

    public Growth Growth { get; set; }

    /// <summary>The endpoint's count of the whole hour, which includes duplicates; null until it has answered.
    /// </summary>
    public long? Counted { get; set; }

    /// <summary>Null if the lines were not read.</summary>
    public StoredHour? Stored { get; set; }

    /// <summary>A count up to <see cref="StoredHour.ShownUntil"/>, made after the lines were read.</summary>
    public (long Until, long Lines) Recounted { get; set; }

    /// <summary>Proven: the endpoint has counted more lines than it showed afterwards.</summary>
    public long Doubled { get; set; }

    public bool IsFormerTenantUnread { get; set; }

    /// <summary>Null while it is not compared.</summary>
    public HourVerdict? Verdict { get; set; }

    /// <summary>A count exceeds the lines that were read before it. Those are duplicates, or have just arrived.
    /// </summary>
    public bool MayBeDoubled => Doubled == 0 && Recounted.Lines > Stored?.Shown;

    public string Narrow(string selector) => selector.Insert(selector.Length - 1, absent);
}
