using Weir.Routing.Delivery.Pushing.Backends.Otlp;

namespace Weir.Routing.Delivery.Pushing;

/// <summary>The statuses that an OTLP client reports besides those of HTTP.</summary>
public static class OtlpAnswers
{
    /// <inheritdoc cref="OtlpAnswerTable.PartialSuccess"/>
    public const int PartialSuccess = OtlpAnswerTable.PartialSuccess;
}
