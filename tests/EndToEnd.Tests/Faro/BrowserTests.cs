using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Weir.EndToEnd.Tests.Support;
using Weir.Node.Collect.Sources.Push;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Faro;

/// <summary>Faro's own SDK on a page in Chromium, and a node on another origin that is its own Loki.</summary>
[Needs(Need.Chromium, Need.Npm)]
public sealed class BrowserTests : SinkTrial
{
    private const string Script = """
        function a(){throw new TypeError("the cart is lost: "+ ++n)}var n=0;document.querySelector("button").onclick=a
        //# sourceMappingURL=app.js.map
        """;

    /// <summary>From column 13 on, the script is <c>pay</c> at 5:2.</summary>
    private const string Map = """{"version":3,"sources":["src/cart.ts"],"names":["pay"],"mappings":"AAAA,aAIEA"}""";

    private readonly int _collector = LoopbackPort.Pick();

    [Fact]
    public async Task An_exception_of_a_page_is_found_in_the_store_with_its_place_in_the_source()
    {
        await using var site = await StartSiteAsync();
        var origin = site.Address.GetLeftPart(UriPartial.Authority);
        await using var weir = StartNode(origin);
        await using var browser = await Chromium.StartAsync();
        await weir.ListenerAsync("faro.receiver.web");
        using var store = new HttpClient { BaseAddress = await weir.AddressAsync() };
        var page = await browser.OpenAsync();
        await page.GotoAsync(origin);

        // On a busy machine the first exception does not wait for its map.
        var found = await Eventually.SeeAsync("an exception with its source", async () =>
        {
            await page.ClickAsync("button");
            return await LinesAsync(store, "exception");
        }, lines => lines.Contains($"\\n  at pay ({origin}/src/cart.ts:5:2)"));
        await page.EvaluateAsync("""
            faro.api.pushLog(["half a smile: " + "😀".slice(0, 1)]);
            faro.api.pushEvent("checkout", {items: "3"});
            faro.api.pushMeasurement({type: "cart", values: {total: 12.5}});
            """);

        Assert.Contains("kind=exception type=TypeError value=\"the cart is lost: ", found);
        Assert.Matches($"sdk_version=2\\.13\\.0 .*session_id=\\w+ .*page_url={origin}/ browser_name=", found);
        await SeeAsync("log", @"message=""half a smile: \ufffd""");
        await SeeAsync("event", "event_name=checkout event_domain=browser event_data_items=3");
        await SeeAsync("measurement", "type=cart total=12.500000 value_total=12.5");
        Assert.DoesNotContain("reason=\"malformed\"", await weir.MetricsAsync());

        Task SeeAsync(string kind, string part) =>
            Eventually.SeeAsync(part, () => LinesAsync(store, kind), lines => lines.Contains(part));
    }

    private static async Task<string> LinesAsync(HttpClient store, string kind)
    {
        var query = Uri.EscapeDataString($$"""{app_name="shop", kind="{{kind}}"}""");
        using var answer = JsonDocument.Parse(await store.GetStringAsync($"/loki/api/v1/query_range?query={query}"));
        return string.Join('\n',
            from stream in answer.RootElement.GetProperty("data").GetProperty("result").EnumerateArray()
            from value in stream.GetProperty("values").EnumerateArray()
            select value[1].GetString());
    }

    private async Task<ApiServer> StartSiteAsync()
    {
        var sdk = await File.ReadAllTextAsync(Path.Combine(await NpmFolder.InstallAsync("Faro", "WebSdk"),
            "node_modules/@grafana/faro-web-sdk/dist/bundle/faro-web-sdk.iife.js"));
        var page = $$"""
            <!doctype html><title>Shop</title><button>Pay</button>
            <script src="faro.js"></script>
            <script>
              GrafanaFaroWebSdk.initializeFaro(
                {url: "http://127.0.0.1:{{_collector}}/collect", apiKey: "key", app: {name: "shop"} });
            </script>
            <script src="app.js"></script>
            """;
        var site = new ApiServer(new IPEndPoint(IPAddress.Loopback, 0), new ListenerSettings(), routes =>
        {
            Serve("/", "text/html", page);
            Serve("/faro.js", "text/javascript", sdk);
            Serve("/app.js", "text/javascript", Script);
            Serve("/app.js.map", "application/json", Map);

            void Serve(string path, string type, string text) => routes.MapGet(path, context =>
            {
                context.Response.ContentType = $"{type}; charset=utf-8";
                return context.Response.WriteAsync(text);
            });
        });
        await site.StartAsync(default);
        return site;
    }

    private WeirProcess StartNode(string origin)
    {
        var port = LoopbackPort.Pick();
        var configuration = Configure($$"""
            faro.receiver "web" {
              extra_log_labels = {app_name = "", kind = ""}
              server {
                listen_port          = {{_collector}}
                cors_allowed_origins = ["{{origin}}"]
                api_key              = "key"
              }
              sourcemaps {
                download_from_origins = ["{{origin}}"]
                download_timeout      = "1m"
              }
              output {
                logs = [loki.write.store.receiver]
              }
            }
            loki.write "store" {
              endpoint {
                url = "http://127.0.0.1:{{port}}/loki/api/v1/push"
              }
            }
            """);
        return WeirProcess.Run("run", configuration, "--storage.path", Data, "--server.http.listen-addr",
            $"127.0.0.1:{port}", "--store.enabled=true");
    }
}
