using System.IO.Compression;
using System.Net;
using System.Net.Http.Headers;
using Weir.Node.Collect.Metrics.Exporters;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Protocol.Prometheus;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Scraping;

namespace Weir.Node.Collect.Metrics.Scraping;

/// <summary>Why a scrape failed: the label <c>reason</c> of its counter.</summary>
internal enum ScrapeFailure
{
    None,

    /// <summary>There was no response, the response was interrupted, or a built-in exporter returned an error
    /// message.</summary>
    Connection,

    Timeout,

    /// <summary>The response had a status other than 200.</summary>
    Status,

    BodySizeLimit,
    TargetLimit,
    SampleLimit,

    /// <summary>The response is not valid metrics: it is malformed, truncated, or exceeds a limit.</summary>
    Page,

    /// <summary>A built-in exporter threw an exception.</summary>
    Exporter,
}

/// <summary>The result of fetching a target's metrics page.</summary>
/// <param name="Problem">The error message, or "" on success.</param>
internal readonly record struct PageAnswer(ExpositionFormat Format, ScrapeFailure Failure, string Problem)
{
    /// <summary>Whether a redirect is the cause: it was not followed, or it has removed the credentials.</summary>
    public bool IsRedirected { get; init; }

    public static PageAnswer Failed(ScrapeFailure failure, string problem) => new(default, failure, problem);
}

/// <summary>Fetches the metrics pages of targets over HTTP, or directly from exporters in this process.</summary>
/// <exception cref="ComponentException">Thrown by the constructor if a certificate cannot be read.</exception>
internal sealed class PageClient(HttpClientOptions http, ExporterPages exporters, TimeProvider time) : IDisposable
{
    /// <summary>The highest effective value of <c>body_size_limit</c>, 1 GiB. A scrape response must fit into one
    /// buffer.</summary>
    private const long LimitMax = 1L << 30;

    private static readonly string[] MediaTypes =
    [
        "application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited",
        "application/openmetrics-text;version=1.0.0", "application/openmetrics-text;version=0.0.1",
        "text/plain;version=1.0.0", "text/plain;version=0.0.4",
    ];

    private static readonly string[] Escapings = ["underscores", "dots", "values", "allow-utf-8"];

    private readonly HttpClient _client = HttpClients.Create(http, time);

    public HttpClientOptions Http => http;

    /// <summary>Reads a target's page into <paramref name="page"/>.</summary>
    /// <exception cref="OperationCanceledException">Thrown only for <paramref name="cancel"/>, and not for a
    /// timeout.</exception>
    public async ValueTask<PageAnswer> FetchAsync(
        ScrapeTarget target, ScrapeOptions options, TargetPage page, CancellationToken cancel)
    {
        using var timeout = new CancellationTokenSource(target.Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancel);
        try
        {
            return target.Address == ExporterPages.Address
                ? await AskExporterAsync(target, options, page, either.Token)
                : await AskServerAsync(target, options, page, either.Token);
        }
        catch (OperationCanceledException late) when (!cancel.IsCancellationRequested)
        {
            return PageAnswer.Failed(ScrapeFailure.Timeout, FailureText.AddStep(
                $"no complete response within scrape_timeout, {target.Timeout.TotalSeconds} s", late));
        }
        catch (Exception fault) when (fault is HttpRequestException or IOException or InvalidDataException)
        {
            cancel.ThrowIfCancellationRequested();
            return PageAnswer.Failed(ScrapeFailure.Connection, FailureText.Of(fault));
        }
    }

    public void Dispose() => _client.Dispose();

    private async ValueTask<PageAnswer> AskExporterAsync(
        ScrapeTarget target, ScrapeOptions options, TargetPage page, CancellationToken cancel)
    {
        var query = PageQuery.Parse(target.Url.Query, target.Timeout, isForeign: false);
        string problem;
        try
        {
            problem = await exporters.WriteAsync(ExporterPages.IdOf(target.Path), query, page, cancel);
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            // Turn any exception of an exporter into a failed scrape. Otherwise it would end the component's scrape
            // loop, and interrupt the scrapes of all other targets.
            return PageAnswer.Failed(ScrapeFailure.Exporter, $"{failure.GetType().Name}: {failure.Message}");
        }

        if (problem.Length > 0) return PageAnswer.Failed(ScrapeFailure.Connection, problem);
        return options.BodySizeLimit.Bytes is > 0 and var limit && page.Written.Length > limit
            ? TooLarge(limit) : new PageAnswer(ExpositionFormat.Text, ScrapeFailure.None, "");
    }

    private static PageAnswer TooLarge(long limit, bool isLowered = false) => PageAnswer.Failed(
        ScrapeFailure.BodySizeLimit, $"the response is larger than {new ByteSize(limit)}, "
        + (isLowered ? "the most that the memory limit allows" : "the body_size_limit"));

    private async ValueTask<PageAnswer> AskServerAsync(
        ScrapeTarget target, ScrapeOptions options, TargetPage page, CancellationToken cancel)
    {
        using var request = RequestFor(target, options);
        using var answer = await _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancel);
        if (answer.StatusCode != HttpStatusCode.OK) return DescribeStatus(answer);
        await using var body = await answer.Content.ReadAsStreamAsync(cancel);
        var isCompressed = answer.Content.Headers.ContentEncoding.Contains("gzip", StringComparer.OrdinalIgnoreCase);
        await using var plain = isCompressed ? new GZipStream(body, CompressionMode.Decompress) : body;
        var limit = options.BodySizeLimit.Bytes > 0
            ? Math.Min(options.BodySizeLimit.Bytes, LimitMax) : TargetPage.BytesMax;
        if (!await page.TryReadAsync(plain, limit, cancel)) return TooLarge(page.Limit.Value, page.Limit.IsLowered);
        var format = FormatOf(answer.Content.Headers.ContentType, options.ScrapeFallbackProtocol);
        if (format != ExpositionFormat.Protobuf && !page.Written.IsEmpty && page.Written[0] == (byte)'<')
            return PageAnswer.Failed(ScrapeFailure.Page,
                $"the response is a web page{RedirectText.Of(answer)}, not metrics: check metrics_path and the port");
        return new PageAnswer(format, ScrapeFailure.None, "");
    }

    private static PageAnswer DescribeStatus(HttpResponseMessage answer)
    {
        var status = $"server returned HTTP status {(int)answer.StatusCode} {answer.ReasonPhrase}".TrimEnd();
        return PageAnswer.Failed(ScrapeFailure.Status, status + RedirectText.Of(answer)) with
        {
            IsRedirected = (int)answer.StatusCode / 100 == 3 || RedirectText.IsDeniedElsewhere(answer),
        };
    }

    private static HttpRequestMessage RequestFor(ScrapeTarget target, ScrapeOptions options)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, target.Url)
        {
            Version = HttpClients.VersionOf(options.Http),
            VersionPolicy = HttpVersionPolicy.RequestVersionOrLower,
        };
        request.Headers.TryAddWithoutValidation("Accept", AcceptOf(options));
        request.Headers.TryAddWithoutValidation("Accept-Encoding", options.EnableCompression ? "gzip" : "identity");
        request.Headers.TryAddWithoutValidation("X-Prometheus-Scrape-Timeout-Seconds",
            target.Timeout.TotalSeconds.ToString(System.Globalization.CultureInfo.InvariantCulture));
        return request;
    }

    /// <summary>Builds the <c>Accept</c> header: the formats in order of preference, with quality values that fall from
    /// 0.6 in steps of 0.1, as in Prometheus.</summary>
    internal static string AcceptOf(ScrapeOptions options)
    {
        var weight = MediaTypes.Length + 1;
        var escaping = Escapings[(int)options.Escaping];
        var wanted = options.Protocols.Select(protocol =>
        {
            var type = MediaTypes[(int)protocol];
            if (protocol is ScrapeProtocol.OpenMetricsText100 or ScrapeProtocol.PrometheusText100)
                type += $";escaping={escaping}";
            return $"{type};q=0.{weight--}";
        }).ToList();
        return string.Join(',', wanted.Append($"*/*;q=0.{weight}"));
    }

    private static ExpositionFormat FormatOf(
        MediaTypeHeaderValue? type, ScrapeProtocol fallback) => type?.MediaType switch
    {
        "application/openmetrics-text" => ExpositionFormat.OpenMetrics,
        "application/vnd.google.protobuf" => ExpositionFormat.Protobuf,
        "text/plain" => ExpositionFormat.Text,
        _ => fallback switch
        {
            ScrapeProtocol.PrometheusProto => ExpositionFormat.Protobuf,
            ScrapeProtocol.OpenMetricsText001 or ScrapeProtocol.OpenMetricsText100 => ExpositionFormat.OpenMetrics,
            _ => ExpositionFormat.Text,
        },
    };
}
