using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Weir.Protocol.Checksums;
using Weir.Protocol.Fragments;

namespace Weir.Routing.Delivery.Successes;

/// <summary>Identifies a configured URL in a node's <see cref="SuccessHistory"/>.</summary>
/// <param name="Key">A hash of the URL, which itself can contain a token.</param>
internal sealed record KnownUrl(SuccessHistory History, string Key)
{
    /// <summary>Identifies the endpoint. It stays the same when the endpoint's URL changes, and is the same on all
    /// writers.</summary>
    public string EndpointKey { get; init; } = Key;

    /// <summary>The id of the endpoint's lane for data without a tenant. A remedy such as <c>weir lanes accept LANE</c>
    /// uses this id to refer to the URL.</summary>
    public string Lane { get; init; } = "";

    public FragmentKind Wire { get; init; }

    /// <summary>Whether the URL's path is <c>/</c>, for which the gateways in front of Loki return 200 "OK".</summary>
    public bool IsRoot { get; init; }

    /// <summary>Whether a real receiver at this URL should return 204. There are few exceptions.</summary>
    public bool ExpectsNoContent => IsRoot || Wire == FragmentKind.LokiPush;

    /// <summary>Tells this URL from the endpoint's other URLs. Hosts learn it, so it is too short to reveal the
    /// URL.</summary>
    public string Mark => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Key)), 0, 3);

    public static KnownUrl Create(SuccessHistory history, Uri url, FragmentKind wire) =>
        new(history, Hash($"{url.Scheme}://{url.Authority}{url.PathAndQuery}"))
        {
            Wire = wire, IsRoot = url.AbsolutePath.Trim('/').Length == 0,
        };

    public static string Hash(string text) =>
        Fnv1a.Add(Fnv1a.Start, text).ToString("x16", CultureInfo.InvariantCulture);

    /// <summary>The path at which most receivers of this protocol accept pushes.</summary>
    public static string GetUsualPath(FragmentKind wire) => wire switch
    {
        FragmentKind.LokiPush => "/loki/api/v1/push",
        FragmentKind.RemoteWrite => "/api/v1/write",
        FragmentKind.OtlpLogs => "/v1/logs",
        FragmentKind.OtlpMetrics => "/v1/metrics",
        _ => "/v1/traces",
    };
}
