using Weir.Protocol.Otlp;

namespace Weir.Routing.Pipeline.Telemetry;

/// <summary>Selects the value of a received request that an exporter forwards. That value is stored as the tenant of
/// the request.</summary>
/// <param name="Header">The header with the value, in lower case. If it is empty, the value is the name of the user who
/// sent the request.</param>
internal sealed record PassedValue(string Header)
{
    /// <summary>The maximum number of distinct values that an exporter has lanes for at a time.</summary>
    public const int ValuesMax = 1000;

    /// <summary>The maximum length of a value, which is that of a tenant in Loki, Mimir and Tempo.</summary>
    public const int LengthMax = 150;

    /// <summary>Whether the value can be used in a header and in the name of a lane.</summary>
    public static bool IsValid(string value) =>
        value.Length <= LengthMax && !value.AsSpan().ContainsAnyExceptInRange(' ', '~');

    /// <returns>The value, or "" if the request does not have it.</returns>
    public string Of(RequestMetadata? request) => request is null ? ""
        : Header.Length == 0 ? request.Username : request.Headers.GetValueOrDefault(Header, "");

    public override string ToString() => Header.Length == 0 ? "the user name" : $"the header {Header}";
}
