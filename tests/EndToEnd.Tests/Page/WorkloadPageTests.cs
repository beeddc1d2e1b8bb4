using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Page;

/// <summary>The page of a workload after a bad rollout. Its lines are real, and its state is scripted.</summary>
[Needs(Need.Chromium)]
public sealed class WorkloadPageTests : SinkTrial
{
    private const string Pod = "cart-6d4cf56db6-x7k2p";
    private const string Headline = "shop/cart is crashing since it changed from cart:41 to cart:42";

    private readonly long _began = TimeProvider.System.GetUtcNow().AddMinutes(-1).ToUnixTimeMilliseconds();

    [Fact]
    public async Task It_has_the_headline_the_stack_trace_the_pods_and_the_warnings()
    {
        await using var weir = Start(Configure(""), "--store.enabled");
        await using var browser = await Chromium.StartAsync();
        using var client = new HttpClient { BaseAddress = await weir.AddressAsync() };
        await PushAsync(client, "shop", Pod, "app", "ERROR no database", "java.io.IOException", "\tat a.B.c(B.java:4)");
        await PushAsync(client, "shop", "cart-77f9b8c5d4-bbbbb", "envoy", "INFO proxied");
        await PushAsync(client, "shop", "cart-api-0", "cart", "ERROR foreign");
        await PushAsync(client, "staging", Pod, "app", "ERROR foreign");
        // A node answers a moment before it is in its own roster.
        var list = JsonNode.Parse(await Eventually.SeeAsync(
            "the service", () => client.GetStringAsync("/api/v1/services/status?name=shop/cart"),
            text => JsonNode.Parse(text)!["services"]!.AsArray().Count > 0))!;
        foreach (var (name, value) in ScriptIncident()) list["services"]![0]![name] = value!.DeepClone();
        var page = await browser.OpenAsync();
        var complaints = new ConcurrentQueue<string>();
        page.PageError += (_, error) => complaints.Enqueue(error);
        await page.RouteAsync("**/status?name=*", asked => asked.FulfillAsync(new() { Body = list.ToJsonString() }));

        await page.GotoAsync($"{client.BaseAddress}#/logs?filter=proxied");
        await Expect(page.Locator(".found .origin")).ToHaveTextAsync(["shop/cart"]);
        await page.GotoAsync($"{client.BaseAddress}#/services");
        await Expect(page.Locator(".above")).ToHaveTextAsync(["Namespace shop", "Namespace staging"]);
        await page.GetByRole(AriaRole.Link, new() { Name = "cart", Exact = true }).First.ClickAsync();

        await Expect(page.Locator(".service-head")).ToContainTextAsync(Headline);
        await Expect(page.Locator(".service-head")).ToContainTextAsync("1/2 ready");
        await Expect(page.Locator(".last-error")).ToContainTextAsync("B.java:4");
        foreach (var text in (string[])["proxied", "no database", "BackOff", "x7k2p app"])
            await Expect(page.Locator(".found")).ToContainTextAsync(text);
        await Expect(page.Locator("main")).Not.ToContainTextAsync("foreign");

        await page.GetByLabel("Views").GetByText("Details").ClickAsync();
        await Expect(page.GetByRole(AriaRole.Table, new() { Name = "Pods" })).ToContainTextAsync("node-2");
        await Expect(page.GetByLabel("Warning events")).ToContainTextAsync("Back-off restarting");
        Assert.Empty(complaints);
        await Usability.AssertAsync(page);
    }

    private JsonObject ScriptIncident() => JsonNode.Parse($$"""
        {
          "state": "running", "trouble": "crashing", "ready_replicas": 1, "wanted_replicas": 2,
          "findings": [{"check": "workload_crashes", "example": "", "remedy": "Undo it.", "summary": "{{Headline}}"}],
          "deploys": [{"first_ms": {{_began - 900}}, "change": "changed from cart:41 to cart:42", "hosts": []}],
          "events": [{"kind": "warning", "at_ms": {{_began + 900}}, "instance": "{{Pod}}", "reason": "BackOff",
            "message": "Back-off restarting failed container app", "count": 3}],
          "containers": [
            {"name": "deployment/cart", "platform": "kubernetes", "workload_kind": "Deployment", "image": "cart:42",
              "state": "running", "trouble": "crashing", "ready_replicas": 1, "wanted_replicas": 2},
            {"name": "{{Pod}}", "platform": "kubernetes", "host": "node-2", "image": "cart:42", "state": "restarting",
              "trouble": "crashing", "restarts": 4, "exit_code": "1", "exit_reason": "crashed", "exit_age_seconds": 9,
              "cause": "container app exited with code 1"}]
        }
        """)!.AsObject();

    private async Task PushAsync(HttpClient client, string space, string pod, string container, params string[] lines)
    {
        var values = lines.Select((line, i) => new[] { $"{_began + i}000000", line });
        var streams = new[] { new { stream = new { @namespace = space, pod, container }, values } };
        using var answer = await client.PostAsJsonAsync("/loki/api/v1/push", new { streams });
        answer.EnsureSuccessStatusCode();
    }
}
