using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Commands;

/// <summary>Alerts of a real standalone node.</summary>
public sealed class NotificationTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weir-alerts-").FullName;
    private readonly WebhookSink _receiver = new();

    public void Dispose()
    {
        _receiver.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_wrong_password_is_one_message_with_the_remedy_and_one_when_it_is_fixed()
    {
        await using var loki = await LokiSink.StartAsync();
        loki.Account = "weir:other";
        await using var weir = Start(loki, "problems_for = \"4s\"", ["a line"]);

        await UntilAsync(1);
        var wrong = await File.ReadAllTextAsync($"{_folder}/main.alloy");
        var right = wrong.Replace("secret", "other", StringComparison.Ordinal);
        await File.WriteAllTextAsync($"{_folder}/main.alloy", right);
        await WeirCommand.RunAsync("reload", "--addr", (await weir.AddressAsync()).Authority);
        await UntilAsync(2);

        Assert.Equal(["firing endpoint.unauthorized", "resolved endpoint.unauthorized"], _receiver.Events);
        var annotations = _receiver.Calls[0].Json["commonAnnotations"]!;
        Assert.NotEmpty($"{annotations["remedy"]}");
        Assert.False(_receiver.Calls[0].Has("secret"));
    }

    [Fact, Needs(Need.Chromium)]
    public async Task A_flood_is_delivered_while_the_receiver_fails_and_its_alert_is_silenced_in_the_web_UI()
    {
        await using var loki = await LokiSink.StartAsync();
        _receiver.Status = 500;
        var lines = Enumerable.Range(0, 50_000).Select(i => $"<b>payment</b> {i}");
        await using var weir =
            Start(loki, "problems = \"none\"\nrule {\nname = \"Paid\"\nfilter = \"payment\"\n}", lines);
        await loki.WaitAsync(all => all.Count() == 50_000, Eventually.Patience, "all lines");
        await using var browser = await Chromium.StartAsync();
        var page = await browser.OpenAsync();

        await page.GotoAsync($"{await weir.AddressAsync()}#/alerts");
        var table = page.GetByRole(AriaRole.Table, new() { Name = "Active alerts" });
        await Assertions.Expect(table).ToContainTextAsync("50000 matching lines");
        await Assertions.Expect(table).ToContainTextAsync("<b>payment</b>");
        await table.GetByRole(AriaRole.Button, new() { Name = "Silence" }).ClickAsync();
        await Assertions.Expect(table).ToContainTextAsync("Silenced");
        await page.GetByRole(AriaRole.Button, new() { Name = "End silence" }).ClickAsync();
        await Assertions.Expect(table).ToContainTextAsync("Firing");
    }

    private Task<int> UntilAsync(int count) =>
        Eventually.SeeAsync($"{count} messages", () => Task.FromResult(_receiver.Calls.Count), seen => seen >= count);

    private WeirProcess Start(LokiSink loki, string alerting, IEnumerable<string> lines)
    {
        File.WriteAllLines($"{_folder}/app.log", lines);
        File.WriteAllText($"{_folder}/main.alloy", $$"""
            alerting {
              {{alerting}}
            }
            loki.source.file "app" {
              targets    = [{__path__ = "{{_folder}}/app.log", app = "shop"}]
              forward_to = [loki.write.default.receiver]
            }
            loki.write "default" {
              endpoint {
                url                = "{{loki.PushUrl}}"
                max_backoff_period = "1s"
                basic_auth {
                  username = "weir"
                  password = "secret"
                }
              }
            }
            """);
        return WeirProcess.Start($"{_folder}/main.alloy", $"{_folder}/data",
            new Dictionary<string, string> { ["WEIR_NOTIFY_URL"] = _receiver.Url, ["WEIR_NOTIFY_TYPE"] = "webhook" });
    }
}
