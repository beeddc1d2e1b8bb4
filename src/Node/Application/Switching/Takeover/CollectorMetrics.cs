using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Weir.Node.OperatingSystem.Http.Clients;

namespace Weir.Node.Application.Switching.Takeover;

/// <summary>The metrics page of the Promtail, Alloy or Weir that a local service runs.</summary>
internal sealed partial class CollectorMetrics(string page)
{
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(5);

    /// <param name="prefix">Promtail's <c>http_path_prefix</c>.</param>
    /// <returns>Null if the page is not served without TLS and credentials.</returns>
    public static async Task<CollectorMetrics?> ReadAsync(IPEndPoint listener, string prefix, CancellationToken cancel)
    {
        var isWildcard = listener.Address.Equals(IPAddress.Any) || listener.Address.Equals(IPAddress.IPv6Any);
        var address = new IPEndPoint(isWildcard ? IPAddress.Loopback : listener.Address, listener.Port);
        var path = $"{prefix.Trim('/')}/metrics".TrimStart('/');
        using var client = new HttpClient(Dialer.CreateHandler()) { Timeout = AnswerWithin };
        try
        {
            return new CollectorMetrics(await client.GetStringAsync(new Uri($"http://{address}/{path}"), cancel));
        }
        catch (Exception unknown) when (unknown is HttpRequestException or OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Adds up a counter of the Loki clients, such as <c>sent_entries_total</c>.</summary>
    public long Sum(string counter) => (long)ListSamples(counter).Sum(sample => sample.Value);

    /// <summary>Finds the endpoints that may have a batch waiting for a retry. Promtail and Alloy count a batch's bytes
    /// when they encode it, and again when they have sent it or given up.</summary>
    /// <returns>The bytes that are sent or given up, by the endpoint's host.</returns>
    public Dictionary<string, double> FindRetrying()
    {
        // The other reasons count single lines, which were never encoded.
        var givenUp = ListSamples("dropped_bytes_total")
            .Where(sample => sample.Reason is "ingester_error" or "rate_limited" or "");
        var ended = ListSamples("sent_bytes_total").Concat(givenUp).ToLookup(sample => sample.Host);
        var retried = ListSamples("batch_retries_total").Where(sample => sample.Value > 0).ToLookup(one => one.Host);
        var retrying = new Dictionary<string, double>(StringComparer.Ordinal);
        foreach (var encoded in ListSamples("encoded_bytes_total").GroupBy(sample => sample.Host))
        {
            var endedBytes = ended[encoded.Key].Sum(sample => sample.Value);
            if (retried.Contains(encoded.Key) && encoded.Sum(sample => sample.Value) > endedBytes)
                retrying[encoded.Key] = endedBytes;
        }

        return retrying;
    }

    private static string FindLabel(string line, string name) =>
        Label().Matches(line).FirstOrDefault(label => label.Groups[1].Value == name)?.Groups[2].Value ?? "";

    [GeneratedRegex("(\\w+)=\"([^\"]*)\"", RegexOptions.CultureInvariant | RegexOptions.NonBacktracking)]
    private static partial Regex Label();

    private IEnumerable<(string Host, string Reason, double Value)> ListSamples(string counter)
    {
        // Weir in Promtail's place has both names, so only one is read.
        var name = page.Contains($"\nloki_write_{counter}", StringComparison.Ordinal)
            ? $"loki_write_{counter}" : $"promtail_{counter}";
        foreach (var line in page.Split('\n').Where(line => line.StartsWith(name, StringComparison.Ordinal)))
        {
            if (double.TryParse(line.AsSpan(line.LastIndexOf(' ') + 1), CultureInfo.InvariantCulture, out var value))
                yield return (FindLabel(line, "host"), FindLabel(line, "reason"), value);
        }
    }
}
