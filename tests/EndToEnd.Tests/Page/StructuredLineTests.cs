using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Support;
using Weir.Routing.Expressions.Filters;
using Weir.Support;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Page;

[Needs(Need.Chromium)]
public sealed class StructuredLineTests : SinkTrial
{
    private const string Trace = "4eab1135925fa1ac";

    private IPage _page = null!;
    private Uri _address = null!;

    private ILocator Messages => _page.Locator(".found code");

    /// <summary>One test, because starting the node and the browser takes longer than all steps.</summary>
    [Fact]
    public async Task Fields_events_and_control_characters_are_readable_and_searchable()
    {
        var port = LoopbackPort.Pick();
        await using var weir = Start(Configure($$"""
            loki.source.api "in" {
              http {
                listen_address = "127.0.0.1"
                listen_port    = {{port}}
              }
              use_incoming_timestamp = true
              forward_to             = [loki.write.sink.receiver]
            }
            loki.write "sink" {
              endpoint { url = "{{Sink.PushUrl}}" }
            }
            """), "--store.copy=1d");
        await using var browser = await Chromium.StartAsync();
        (_address, _page) = (await weir.AddressAsync(), await browser.OpenAsync());
        await PushAsync(await weir.ListenerAsync("loki.source.api.in"));

        await ShowMarkersAsync();
        await UseFieldsAsync("cart");
        await UseFieldsAsync("{app=\"web\"} |= \"cart\"");
        await FollowTraceAsync();
        await PrintAlertRuleAsync();
        await ParseCutLinesAsync();

        await _page.GotoAsync($"{_address}#/services/web");
        await Expect(_page.Locator(".service-page .found")).ToContainTextAsync("exited with code 137");
        await Expect(_page.Locator(".service-page .found")).ToContainTextAsync("cart saved");
        await _page.Keyboard.PressAsync("Control+k");
        await _page.GetByLabel("Service or container").FillAsync("warm");
        await Expect(_page.GetByLabel("Matches").GetByRole(AriaRole.Option)).ToHaveCountAsync(1);
        await _page.Keyboard.PressAsync("Enter");
        await Expect(_page.Locator(".service-page .found")).ToContainTextAsync("crashed with code 0");
    }

    private async Task ShowMarkersAsync()
    {
        await SearchAsync("cart");

        await Expect(Messages).ToHaveTextAsync([
            @"cart saved file=a\u202egnp.exe", "Container web restarted", "Container web exited with code 137",
            $$"""cart lost user={"name":"A \"B\""} trace_id={{Trace}}""",
        ]);
        await Messages.Nth(1).ClickAsync();
        await Expect(_page.Locator(".around code")).ToContainTextAsync(["cart saved", "exited", "cart lost user="]);
        await Messages.First.ClickAsync();
        await _page.GetByLabel("Copy file").ClickAsync();
        Assert.DoesNotContain('\u202e', await _page.Locator("main").InnerTextAsync());
        Assert.Equal("a\u202egnp.exe", await ReadClipboardAsync());
    }

    private async Task UseFieldsAsync(string filter)
    {
        var lines = _page.Locator(".found code:not(.event)");
        await SearchAsync(filter);
        await lines.Filter(new() { HasText = "lost" }).ClickAsync();

        foreach (var (action, left) in new[] { ("Only", "cart lost"), ("Exclude", "cart saved") })
        {
            await _page.GetByLabel($"{action} lines with this user.name").ClickAsync();
            await Expect(lines).ToHaveCountAsync(1);
            await Expect(lines).ToContainTextAsync(left);
        }
    }

    private async Task FollowTraceAsync()
    {
        await SearchAsync("lost");
        await Messages.Filter(new() { HasText = "lost" }).ClickAsync();

        await _page.Locator(".fields .link").ClickAsync();

        await Expect(Messages).ToContainTextAsync(["only in the text", "only in the metadata", "cart lost"]);
        await Expect(Messages.Filter(new() { HasText = "saved" })).ToHaveCountAsync(0);
    }

    private async Task PrintAlertRuleAsync()
    {
        const string filter = """service=web level>=error status>=500 pay -health "a \"b\"" x|y* C:\temp""";
        await SearchAsync(filter);

        await _page.GetByText("Alert rule").ClickAsync();
        await _page.GetByText("Copy the rule").ClickAsync();

        var rule = await ReadClipboardAsync();
        Assert.Equal(LogFilter.ToContains(filter), (string?)JsonNode.Parse(rule.Split("filter = ")[1].Split('\n')[0]));
    }

    /// <summary>The live tail cuts a long line at any byte.</summary>
    private async Task ParseCutLinesAsync() => Assert.Empty(await _page.EvaluateAsync<string[]>("""
        async () => {
          const { parseJson } = await import('/page/fields.js');
          const text = JSON.stringify({ event: 'e', a: [1, { b: '}\\",\u0001[' }, null], c: { d: -1.5, e: 'end' } });
          return [...text].map((_, length) => text.slice(0, length)).slice('{"event":"e",'.length)
            .filter(line => parseJson({ line, cut_bytes: 1 })?.event !== 'e');
        }
        """));

    private async Task<string> ReadClipboardAsync()
    {
        await _page.Context.GrantPermissionsAsync(["clipboard-read"]);
        return await _page.EvaluateAsync<string>("navigator.clipboard.readText()");
    }

    private async Task SearchAsync(string filter)
    {
        await _page.GotoAsync($"{_address}#/logs?filter={Uri.EscapeDataString(filter)}");
        await Expect(_page.GetByLabel("Filter")).ToHaveValueAsync(filter);
        await Expect(_page.Locator("[aria-busy]")).ToHaveCountAsync(0);
    }

    private async Task PushAsync(Uri listener)
    {
        var time = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() - 10;
        object Entry(object stream, params object[] value) =>
            new { stream, values = new[] { value.Prepend($"{time++}000000") } };
        object[] streams =
        [
            Entry(new { app = "web" }, $$"""{"user":{"name":"A \"B\""},"trace_id":"{{Trace}}","event":"cart lost"}"""),
            Entry(new { app = "web", weir_event = "container" }, "event=die container=web exit_code=137"),
            Entry(new { app = "web", weir_event = "container" }, "event=restart container=web"),
            Entry(new { app = "swarmed", weir_event = "container" }, "event=die exit_code=0 verdict=crashed"),
            Entry(new { app = "swarmed", weir_event = "container" }, "event=die exit_code=0 verdict=crashed"),
            Entry(new { app = "db", weir_event = "container" }, "event=oom container=db"),
            Entry(new { app = "web" }, "level=info file=a\u202egnp.exe msg=\"cart saved\""),
            Entry(new { app = "api" }, "only in the metadata", new { trace_id = Trace }),
            Entry(new { app = "proxy" }, $"only in the text {Trace}"),
        ];
        using var client = new HttpClient { BaseAddress = _address };
        using var answer = await client.PostAsJsonAsync(new Uri(listener, "/loki/api/v1/push"), new { streams });
        answer.EnsureSuccessStatusCode();
        await Eventually.SeeAsync(
            "the stored lines", () => client.GetStringAsync("/api/v1/logs?spool=false"),
            text => JsonNode.Parse(text)!["lines"]!.AsArray().Count == streams.Length);
    }
}
