using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Otlp;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Page;

/// <summary>Flow on a node with logs, metrics and traces.</summary>
[Needs(Need.Chromium)]
public sealed class FlowSignalTests : OtlpTrial
{
    /// <summary>Walks along the outline of each band as it is drawn.</summary>
    private const string FindCrossings = """
        () => [...document.querySelectorAll('path.flow')].flatMap(band => {
          const step = band.getTotalLength() / 200;
          const points = Array.from({ length: 200 }, (_, at) => band.getPointAtLength(step * at));
          return [...document.querySelectorAll('.place foreignObject')].filter(box => {
            const { x, y, width, height } = box.getBBox();
            return band.isPointInFill(new DOMPoint(x + width / 2, y + height / 2))
              || points.some(at => at.x > x + 1 && at.x < x + width - 1 && at.y > y && at.y < y + height);
          }).map(box => `${band.dataset.from} → ${band.dataset.to} crosses ${box.textContent}`);
        })
        """;

    [Fact]
    public async Task With_a_wrong_Loki_password_no_line_is_delivered_and_no_band_crosses_a_box()
    {
        await using var loki = await LokiSink.StartAsync();
        loki.Account = "weir:right";
        await File.WriteAllLinesAsync($"{Folder}/app.log", ["an order", "GET /health", "GET /health"]);
        await File.WriteAllLinesAsync($"{Folder}/direct.log", ["a login"]);
        await using var weir = Start(Describe(loki));
        await using var browser = await Chromium.StartAsync();
        using var telemetry = new NumberedTelemetry(HttpPort, isGrpc: false);
        var (address, page) = (await weir.AddressAsync(), await browser.OpenAsync());
        await telemetry.SendAsync(5);

        await page.GotoAsync($"{address}");

        await Eventually.SeeAsync("delivered samples and spans, but no lines", async () =>
        {
            await telemetry.SendAsync(1);
            return string.Join(' ', await page.Locator("[data-name=Delivered] dd").AllTextContentsAsync());
        }, text => Regex.IsMatch(text, @"^0lines/s [1-9][\d,]*samples/s [1-9][\d,]*spans/s$"));
        await Expect(page.Locator(".problems .code").GetByText("endpoint.unauthorized")).ToBeVisibleAsync();
        await Expect(page.Locator("[data-signal=lines] .legend div"))
            .ToHaveTextAsync(["Read4", "Waiting2", "Dropped by your rules2"]);
        await Expect(page.Locator("[data-name=Waiting] dd").First).ToHaveTextAsync("2lines");
        await page.Locator("[data-signal=lines] button").ClickAsync();
        await Expect(page.GetByLabel("Dropped lines").Locator("td"))
            .ToHaveTextAsync(["probes", "loki.process.appstage.drop { expression = \"/health\" }", "2"]);
        await page.Locator("[data-signal=spans] button").ClickAsync();
        await Expect(page.GetByLabel("Dropped spans").Locator("a")).ToHaveTextAsync("otelcol.processor.filter.all");

        // Using the rules of a pipeline does not send lines through it, and only spans pass the filter.
        await Expect(page.Locator("[data-to='loki.relabel.shared']")).ToHaveCountAsync(1);
        await Expect(page.Locator("[data-to='otelcol.processor.filter.all']")).ToHaveClassAsync(new Regex("spans"));
        foreach (var width in (int[])[390, 1000, 1400])
        {
            await page.SetViewportSizeAsync(width, 900);
            await Expect(page.Locator(".river svg")).ToHaveAttributeAsync(
                "width", await page.Locator(".river").EvaluateAsync<string>("river => `${river.clientWidth}`"));
            await Expect(page.Locator("path.lines[data-from='loki.source.file.direct']")).ToHaveCountAsync(1);
            Assert.Empty(await page.EvaluateAsync<string[]>(FindCrossings));
        }

        loki.Account = null;
        await Expect(page.Locator(".judgement"))
            .ToContainTextAsync(new Regex(@"All 4 lines, [\d,]+ samples and [\d,]+ spans "));
    }

    private string Describe(LokiSink loki) => $$"""
        {{Receiver(
            logs: "[otelcol.exporter.debug.uncounted.input]",
            traces: "[otelcol.processor.filter.all.input, otelcol.exporter.otlphttp.sink.input]")}}
        {{Exporters}}
        otelcol.exporter.debug "uncounted" { }
        otelcol.processor.filter "all" {
          traces { span = ["name != \"none\""] }
          output { traces = [otelcol.exporter.otlp.sink.input] }
        }
        loki.source.file "app" {
          targets    = [{ __path__ = "{{Folder}}/app.log" }]
          forward_to = [loki.process.app.receiver]
        }
        loki.source.file "direct" {
          targets    = [{ __path__ = "{{Folder}}/direct.log" }]
          forward_to = [loki.write.main.receiver]
        }
        loki.source.syslog "borrower" {
          listener { address = "127.0.0.1:{{LoopbackPort.Pick()}}" }
          relabel_rules = loki.relabel.shared.rules
          forward_to    = [loki.write.main.receiver]
        }
        loki.process "app" {
          stage.drop { expression = "/other" }
          stage.drop {
            expression          = "/health"
            drop_counter_reason = "probes"
          }
          forward_to = [loki.relabel.shared.receiver]
        }
        loki.relabel "shared" { forward_to = [loki.write.main.receiver] }
        loki.write "main" {
          endpoint {
            url                = "{{loki.PushUrl}}"
            max_backoff_period = "1s"
            basic_auth {
              username = "weir"
              password = "wrong"
            }
          }
        }
        """;
}
