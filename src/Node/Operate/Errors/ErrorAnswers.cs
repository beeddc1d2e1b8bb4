using System.Text.Json.Serialization;
using Weir.Node.Operate.Patterns;
using Weir.Node.Operate.Search;

namespace Weir.Node.Operate.Errors;

/// <summary>A kind of error as the API shows it.</summary>
/// <param name="Count">Entries in the period.</param>
/// <param name="PreviousCount">Entries before the period, as far as they were read.</param>
/// <param name="Trend">Stored entries in equal parts of the period.</param>
/// <param name="FirstMs">When the error was first seen, in Unix milliseconds. It can be before the period.</param>
/// <param name="Change">How this kind of error has changed, such as "new" or "growing"; "" if it has not.</param>
/// <param name="Hosts">Counts by host. Set only if the request was for a single kind.</param>
/// <param name="Entry">The latest entry, with its lines joined. Set only if the request was for a single kind.</param>
/// <param name="Silence">The id of a silence that covers this kind, if any.</param>
internal sealed record ErrorAnswer(
    string Id, string Service, string Tenant, string Title, string Level, long Count, long PreviousCount, long[] Trend,
    long FirstMs, long LastMs, string Change,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyList<ErrorHost>? Hosts = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] LineAnswer? Entry = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Silence = null)
{
    /// <inheritdoc cref="ServiceScope.Name"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Scope { get; init; }

    /// <inheritdoc cref="ServiceScope.Filter"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ScopeFilter { get; init; }

    /// <inheritdoc cref="ErrorKind.File"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? File { get; init; }

    /// <summary>The host that has <see cref="File"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Host { get; init; }

    /// <summary>The time written in the latest line, in Unix milliseconds. Set only if all entries of this kind were
    /// already old when their file was read.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? WrittenMs { get; init; }

    /// <summary>A sentence that links the error to a deploy, such as <c>first seen 40 s after shop/api changed from
    /// api:41 to api:42</c>. Null if there is no such link.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Deploy { get; init; }
}

internal sealed record ErrorHost(string Name, long Count);

/// <param name="Count">The number of error entries in the period. Like <c>Kinds</c>, it includes the kinds that are not
/// listed.</param>
/// <param name="FromMs">Where the period and the trend begin, since the Unix epoch.</param>
/// <param name="StoredFromMs">The time of the oldest stored line; null if there is none.</param>
internal sealed record ErrorsAnswer(
    IReadOnlyList<ErrorAnswer> Errors, long Count, int Kinds, long FromMs, long StepMs, long? StoredFromMs,
    PatternBasis Basis)
{
    /// <summary>The number of nodes whose lines reach no embedded store. Only a live sample finds their
    /// errors.</summary>
    public int UnstoredNodes { get; init; }
}
