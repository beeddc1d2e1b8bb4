using Weir.Node.Deliver.Store;
using Weir.Node.Operate.Search;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Fingerprints;

namespace Weir.Node.Operate.Errors;

/// <summary>Applies the silences of alerts to the list of errors.</summary>
/// <param name="silences">The silences by id. Null if the node has no alerting.</param>
internal sealed class ErrorSilences(IReadOnlyDictionary<string, SilenceRecord>? silences, long nowMs)
{
    private const string Service = "service";

    /// <returns>The id of a silence for the kind or for its whole service; null if there is none.</returns>
    public string? Find(ErrorKind kind) =>
        silences?.FirstOrDefault(one => one.Value.EndsAt > nowMs && Covers(one.Value, kind)).Key;

    /// <summary>Whether the silence applies to this kind of error. A silence for a single alert of a service does not
    /// cover the service's errors.</summary>
    private static bool Covers(SilenceRecord silence, ErrorKind kind)
    {
        var namesKind = silence.Matchers.ContainsKey(ErrorKindId.Field);
        return (namesKind || silence.Matchers.ContainsKey(Service)) && silence.Matchers.All(one => one.Key switch
        {
            ErrorKindId.Field => one.Value == kind.Id || one.Value == kind.BaseId || one.Value == kind.FormerId
                || HasId(kind.Service, one.Value) || HasId(kind.FormerService, one.Value)
                || HasId(kind.FormerWorkload, one.Value),
            Service => IsNamed(one.Value, kind.Service, kind.FormerService, kind.FormerWorkload, kind.DisplayName),
            "scope" => one.Value == kind.Scope?.Name,
            "tenant" => one.Value == (kind.Tenant.Length > 0 ? kind.Tenant : StoreRoutes.DefaultTenant),
            _ => namesKind,
        });

        bool IsNamed(string wanted, params string?[] names) =>
            names.OfType<string>().Any(name => wanted == name || wanted == $"{kind.Scope?.Name}/{name}");

        bool HasId(string? service, string id) => service is not null
            && Wording.TryParse(kind.Words, kind.Marks, out var wording)
            && wording.HasId(service, id, silence.KindsRevision);
    }
}
