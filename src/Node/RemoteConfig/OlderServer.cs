using System.Net;
using System.Text.Json;
using Weir.Routing.Fleet;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.RemoteConfig;

/// <summary>Lets a host with a dotted name get its own file from a <c>weir serve-config</c> up to 0.11.0. Such a server
/// tries only the name that it is sent, but it lists its files, so the node sends the form of its name that has a
/// file.</summary>
/// <remarks>An instance serves one server, and is not thread-safe.</remarks>
internal sealed class OlderServer(CollectorClient client)
{
    private const string ListRoute = "/api/v1/rollout";

    private List<string>? _files;
    private bool _hasNoList;

    /// <summary>Forgets that the server has no file list, because another kind of server may now have the address. Call
    /// it before a registration.</summary>
    public void CheckAgain() => _hasNoList = false;

    /// <summary>Shortens the host name attribute if an older server needs that. Call it after the registration, whose
    /// response identifies a newer server.</summary>
    /// <returns>The attributes to send.</returns>
    /// <exception cref="CollectorException">The server is too busy to list its files.</exception>
    public async Task<IReadOnlyDictionary<string, string>> AdaptAsync(
        RemotecfgOptions options, string id, IReadOnlyDictionary<string, string> attributes, CancellationToken cancel)
    {
        var host = attributes[FileSelection.HostAttribute];
        if (client.ServerTriesShortName || _hasNoList || FileSelection.Shorten(host) == host) return attributes;
        await ReadListAsync(options, cancel);
        if (_files is null) return attributes;
        var wanted = FileSelection.FindForHost(_files, id, host, attributes);
        var given = FileSelection.Find(_files, [id, host], attributes);
        return given == wanted ? attributes : FileSelection.ShortenHost(attributes);
    }

    /// <summary>Reads the server's file list, and keeps the last one after a failure. Another vendor's server may
    /// always fail on this route, so a failure does not stop the poll.</summary>
    private async Task ReadListAsync(RemotecfgOptions options, CancellationToken cancel)
    {
        (HttpStatusCode Status, byte[] Body) answer;
        try
        {
            answer = await client.GetAsync(options, ListRoute, cancel);
        }
        catch (CollectorException)
        {
            return;
        }

        // Fail the poll if the first listing is rate-limited, as when a whole fleet starts. Otherwise the node could
        // get the wrong file.
        if (answer.Status == HttpStatusCode.TooManyRequests && _files is null)
            throw new CollectorException(RolloutFaults.ServerFails, CollectorClient.Shown(options), "returned 429");
        if (answer.Status is HttpStatusCode.TooManyRequests or >= HttpStatusCode.InternalServerError) return;
        _files = answer.Status == HttpStatusCode.OK ? ParseFiles(answer.Body) : null;
        _hasNoList = _files is null;
    }

    /// <returns>The files that are served; null if the body is not such a list.</returns>
    private static List<string>? ParseFiles(byte[] body)
    {
        try
        {
            using var view = JsonDocument.Parse(body);
            return
            [
                .. view.RootElement.GetProperty("files").EnumerateArray()
                    .Where(file => !file.GetProperty("version").ValueEquals(""))
                    .Select(file => file.GetProperty("name").ToString())
                    .Where(name => name.EndsWith(FileSelection.Extension, StringComparison.Ordinal)),
            ];
        }
        catch (Exception other) when (other is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            return null;
        }
    }
}
