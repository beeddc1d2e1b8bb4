using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Weir.EndToEnd.Tests.Support;
using Weir.Node.Tests.Deliver.Destinations.Contract;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Setups;

/// <summary>Answers the LogQL of the tests: the Loki that WEIR_LOKI names, or else the embedded store of another node.
/// The tests of a class share it, each with its own tenant.</summary>
public sealed class QueriedLoki : IAsyncLifetime
{
    private const string TenantHeader = "X-Scope-OrgID";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-queried-");
    private RealLoki? _real;
    private WeirProcess? _store;
    private Task<HttpClient>? _client;

    private Task<HttpClient> Client => _client ?? throw new InvalidOperationException("no sink is attached");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_client is not null) (await _client).Dispose();
        _real?.Dispose();
        if (_store is not null) await _store.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    /// <summary>Gets each push that the sink accepts, and gives the answer to it.</summary>
    /// <remarks>It returns once Loki is ready. A push that waited for the start could time out, and the sink would then
    /// get its lines twice.</remarks>
    public async Task AttachAsync(LokiSink sink, string tenant)
    {
        _client ??= StartAsync();
        await _client;
        sink.Gateway = async (context, next) =>
        {
            using var body = new MemoryStream();
            await context.Request.Body.CopyToAsync(body);
            body.Position = 0;
            context.Request.Body = body;
            await next(context);
            if (context.Response.StatusCode == StatusCodes.Status204NoContent)
                await PushAsync(body.ToArray(), tenant, context.Response);
        };
    }

    /// <param name="path">Below <c>/loki/api/v1/</c>, with its query.</param>
    /// <returns>The field <c>data</c> of the answer.</returns>
    public async Task<JsonNode?> GetAsync(string path, string tenant)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"loki/api/v1/{path}");
        request.Headers.Add(TenantHeader, tenant);
        using var answer = await (await Client).SendAsync(request);
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, $"{path}: {text}");
        return JsonNode.Parse(text)!["data"];
    }

    private async Task PushAsync(byte[] body, string tenant, HttpResponse response)
    {
        using var content = new ByteArrayContent(body);
        content.Headers.Add("Content-Type", "application/x-protobuf");
        content.Headers.Add(TenantHeader, tenant);
        using var answer = await (await Client).PostAsync("loki/api/v1/push", content);
        response.StatusCode = (int)answer.StatusCode;
        if (!answer.IsSuccessStatusCode) await answer.Content.CopyToAsync(response.Body);
    }

    private async Task<HttpClient> StartAsync()
    {
        if (NeedsAttribute.Has(Need.Loki))
        {
            _real = new RealLoki
            {
                Flags =
                [
                    "-distributor.max-line-size=256KB", "-validation.max-label-names-per-series=15",
                    "-validation.max-length-label-name=1024", "-validation.max-length-label-value=2048",
                ],
            };
            return await _real.ConnectAsync();
        }

        var configuration = Path.Combine(_folder.FullName, "empty.alloy");
        await File.WriteAllTextAsync(configuration, "");
        _store = WeirProcess.Start(configuration, Path.Combine(_folder.FullName, "data"), "--store.enabled");
        return new HttpClient { BaseAddress = await _store.AddressAsync() };
    }
}
