using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Loki;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Push;

/// <summary>The HTTP routes of <c>loki.source.api</c>.</summary>
internal sealed class LinesRoutes(
    IComponentHost host, PushIntake intake, PushBudget budget, ActiveTenants tenants, ApiMetrics metrics,
    PushAccess access, Func<ApiSourceOptions> options)
    : PushRoutes(host, intake, budget, metrics, access, options, "a Loki push request")
{
    private const string Push = "push";
    private const string Raw = "raw";

    /// <summary>An entry of a JSON push is copied twice in the converter, into a piece, and into a batch.</summary>
    private const int LargeEntryCopies = 4;

    private readonly IComponentHost _host = host;
    private readonly Func<ApiSourceOptions> _options = options;

    public override void Map(IEndpointRouteBuilder routes)
    {
        foreach (var path in (string[])["/loki/api/v1/push", "/api/v1/push"])
            routes.MapPost(path, context => AnswerAsync(context, path, Push));
        foreach (var path in (string[])["/loki/api/v1/raw", "/api/v1/raw", "/promtail/api/v1/raw"])
            routes.MapPost(path, context => AnswerAsync(context, path, Raw));
        routes.MapGet("/ready", context => AdminServer.TextAsync(context, StatusCodes.Status200OK, "ready"));
    }

    protected override bool Admits(string tenant, out string refusal)
    {
        var tenantsMax = _options().TenantsMax;
        refusal = $"too many active tenants: max_tenants of {_host.Id} is {tenantsMax}";
        return tenants.TryUse(tenant, tenantsMax);
    }

    protected override PushedBatches Read(
        HttpRequest request, string tenant, string form, ReadOnlySpan<byte> body, PushShare share)
    {
        var lines = new PushedLines(_host, _options(), tenant, share);
        if (form == Raw) lines.ReadRaw(body);
        else if (request.ContentType?.StartsWith("application/json", StringComparison.OrdinalIgnoreCase) ?? false)
            ReadJson(lines, body, share);
        else Unpack(body, share, lines.Read);
        return lines.Batches;
    }

    private static void ReadJson(PushedLines lines, ReadOnlySpan<byte> json, PushShare share)
    {
        var converter = new JsonPush
        {
            PassesBadLabels = true,
            LargeEntryFound = bytes => share.Foresee((long)LargeEntryCopies * bytes),
        };
        if (!converter.TryConvert(json, new PieceWriter(share, lines.Read), out var fault))
        {
            lines.Discard();
            throw new PushException(fault);
        }

        lines.HasUnknownFields = converter.HasUnknownFields;
    }
}
