using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Weir.Node.Collect.Sources.Push;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Discovery;

namespace Weir.Node.Collect.Sources.Firehose;

/// <summary>The HTTP routes of <c>loki.source.awsfirehose</c>. Responses must be JSON with the request id, or Firehose
/// treats them as failures.</summary>
internal sealed class FirehoseRoutes(
    IComponentHost host, PushIntake intake, PushBudget budget, ApiMetrics metrics, PushAccess access,
    Func<FirehoseSourceOptions> options, FirehoseMetrics records)
    : PushRoutes(host, intake, budget, metrics, access, options, "Firehose records in base64")
{
    private const string Path = "/awsfirehose/api/v1/push";
    private const string RequestId = "X-Amz-Firehose-Request-Id";
    private const string SourceArn = "X-Amz-Firehose-Source-Arn";
    private const string AccessKey = "X-Amz-Firehose-Access-Key";
    private const string Attributes = "X-Amz-Firehose-Common-Attributes";

    private readonly IComponentHost _host = host;
    private readonly PushAccess _access = access;
    private readonly Func<FirehoseSourceOptions> _options = options;

    protected override string Credentials => $"the configured access_key in the {AccessKey} header";

    public override void Map(IEndpointRouteBuilder routes) => routes.MapPost(Path, context =>
    {
        var headers = context.Request.Headers;
        return AnswerAsync(context, Path, $"{headers[RequestId]}\n{headers[SourceArn]}\n{headers[Attributes]}");
    });

    protected override bool Lets(HttpRequest request)
    {
        var wanted = _options().AccessKey;
        return _access.Lets(request) && (wanted.IsEmpty || CryptographicOperations.FixedTimeEquals(
            RequestCredentials.HashOf(request.Headers[AccessKey].ToString()),
            RequestCredentials.HashOf(wanted.Reveal())));
    }

    protected override async Task ReplyAsync(HttpContext context, int status, string text)
    {
        context.Response.StatusCode = text.Length > 0 ? status : StatusCodes.Status200OK;
        context.Response.ContentType = "application/json";
        using var json = new Utf8JsonWriter(context.Response.BodyWriter);
        json.WriteStartObject();
        json.WriteString("requestId", context.Request.Headers[RequestId].ToString());
        json.WriteNumber("timestamp", _host.Time.GetUtcNow().ToUnixTimeMilliseconds());
        if (text.Length > 0) json.WriteString("errorMessage", text);
        json.WriteEndObject();
        await json.FlushAsync(context.RequestAborted);
    }

    protected override PushedBatches Read(
        HttpRequest request, string tenant, string form, ReadOnlySpan<byte> body, PushShare share)
    {
        var labels = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["__aws_firehose_request_id"] = request.Headers[RequestId].ToString(),
            ["__aws_firehose_source_arn"] = request.Headers[SourceArn].ToString(),
        };
        AddAttributes(request.Headers[Attributes].ToString(), labels);
        var read = new FirehoseRecords(
            new ReceivedLines(_host, tenant, share), _options(), labels, records, share);
        read.Read(body);
        return read.Batches;
    }

    /// <summary>Adds a label for each parameter of the delivery stream that is named <c>lbl_NAME</c>.</summary>
    private static void AddAttributes(string header, Dictionary<string, string> labels)
    {
        const string Prefix = "lbl_";
        if (header.Length == 0) return;
        try
        {
            using var json = JsonDocument.Parse(header);
            foreach (var attribute in json.RootElement.GetProperty("commonAttributes").EnumerateObject())
            {
                if (!attribute.Name.StartsWith(Prefix, StringComparison.Ordinal)) continue;
                labels[LabelName(attribute.Name[Prefix.Length..])] = attribute.Value.GetString() ?? "";
            }
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException
            or KeyNotFoundException)
        {
            throw new PushException($"{Attributes} is not in the Firehose format: {malformed.Message}");
        }
    }

    /// <summary>Replaces the characters that are invalid in a label name with underscores.</summary>
    private static string LabelName(string name)
    {
        var text = ForeignNames.Sanitise(name);
        return name.Length == 0 || char.IsAsciiDigit(name[0]) ? $"_{text}" : text;
    }
}
