using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Weir.Node.Tests.Application.Wiring;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Routing.Delivery.Lanes;

namespace Weir.Node.Tests.Deliver.Destinations;

/// <summary>Runs a <c>loki.write</c> against a server that records requests. The files <c>a.log</c>, <c>b.log</c> and
/// <c>c.log</c> have their name in the label <c>team</c>.</summary>
internal sealed class TenantRig(LoopbackServer server) : IAsyncDisposable
{
    public const string Id = "loki.write.w";

    public ConfiguredGraph Graph { get; } = new();

    public LoopbackServer Server => server;

    /// <summary>The distinct requests so far, sorted: method, tenant and credentials.</summary>
    public string[] Requests =>
        [.. server.Seen.Select(seen => $"{seen.Method} {Describe(seen.Headers)}").Distinct().Order()];

    public IEnumerable<LaneStatus> Lanes => (IEnumerable<LaneStatus>)Graph[Id].Status!;

    public static async Task<TenantRig> StartAsync(
        Func<HttpContext, Task>? answer = null, Action<HttpsConnectionAdapterOptions>? https = null) =>
        new(await LoopbackServer.StartAsync(answer, https));

    public static string Describe(IHeaderDictionary headers)
    {
        var login = headers.Authorization.ToString();
        if (login.Split(' ') is ["Basic", var coded]) login = Encoding.UTF8.GetString(Convert.FromBase64String(coded));
        string[] parts = [$"{headers["X-Scope-OrgID"]}", login, $"{headers["X-Key"]}", $"{headers["X-Other"]}"];
        return string.Join(' ', parts.Where(part => part.Length > 0));
    }

    /// <param name="body">Of the component. <c>ADDRESS</c> stands for the URL, whose user is <c>url:user</c>.</param>
    public Task LoadAsync(string body)
    {
        foreach (var name in new[] { "a", "b", "c", "none", "own" })
            File.AppendAllText($"{Graph.Folder}/{name}.log", "");
        return Graph.LoadAsync(Expand($$"""
            loki.source.file "s" {
              targets = [
                {__path__ = "FOLDER/a.log", team = "a"}, {__path__ = "FOLDER/b.log", team = "b"},
                {__path__ = "FOLDER/c.log", team = "c"}, {__path__ = "FOLDER/none.log"},
              ]
              forward_to = [loki.write.w.receiver]
            }
            loki.source.file "own" {
              targets    = [{__path__ = "FOLDER/own.log", team = "a"}]
              forward_to = [loki.process.own.receiver]
            }
            loki.process "own" {
              stage.tenant { value = "own" }
              forward_to = [loki.write.w.receiver]
            }
            loki.write "w" {
              {{body}}
            }
            """));
    }

    public string Expand(string text) => text.Replace("ADDRESS", $"{server.Url}".Replace("//", "//url:user@"));

    public void Write(params string[] files)
    {
        foreach (var name in files) File.AppendAllText($"{Graph.Folder}/{name}.log", "line\n");
    }

    public Task AwaitSentAsync(int lines) => Graph.MetricsAsync($"loki_write_sent_entries_total={lines}");

    public Task AwaitFaultAsync(string tenant, string code, string error = "") => Graph.UntilAsync(
        $"{tenant}: {code}", () => Lanes.Any(lane => lane.Lane.Tenant == tenant && lane.Fault?.Code == code
            && lane.Fault["error"].Contains(error)));

    public async ValueTask DisposeAsync()
    {
        await Graph.DisposeAsync();
        await server.DisposeAsync();
    }
}
