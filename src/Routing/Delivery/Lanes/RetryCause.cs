using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Why entries are sent again without an operator.</summary>
/// <param name="Code">The name in faults and in the spool.</param>
/// <param name="Text">Completes a sentence after "because".</param>
internal sealed record RetryCause(string Code, string Text)
{
    public static readonly RetryCause TooFarBehind =
        new("too_far_behind", "the lines were too far behind their stream, and needed a time shard");

    public static readonly RetryCause TooLong =
        new("too_long", "the lines exceeded Loki's max_line_size, and had to be split");

    public static readonly RetryCause StreamLimit = new("stream_limit", "the tenant was at Loki's stream limit");

    public static readonly RetryCause Blocked = new("ingestion_blocked", "Loki had blocked ingestion");

    public static readonly RetryCause TooNew = new("too_new", "the timestamps were too far in the future");

    public static readonly RetryCause RetriesExhausted =
        new("retries_exhausted", "the endpoint failed until the retries were used up");

    public static readonly RetryCause TooManyTenants =
        new("too_many_tenants", "max_tenants had no place for the tenant");

    public static readonly RetryCause Unconfirmed =
        new("unconfirmed", "Loki's response did not show which lines it had stored");

    public static readonly RetryCause Untried = new("untried", "Loki had not stored the lines at their first attempt");

    public static readonly RetryCause OtherUrl =
        new("other_url", "the lines had gone to a URL that accepts any request");

    public static readonly RetryCause[] All =
    [
        TooFarBehind, TooLong, StreamLimit, Blocked, TooNew, RetriesExhausted, TooManyTenants, Unconfirmed, Untried,
        OtherUrl,
    ];

    public Fault AddTo(Fault fault) => fault.With("reason", Code).With("cause", Text);
}
