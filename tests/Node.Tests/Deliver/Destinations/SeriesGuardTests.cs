using System.Text;
using Weir.Node.Deliver.Destinations;
using Weir.Node.Tests.Operate.Configuration;
using Weir.Protocol.Batches;
using Weir.Protocol.Prometheus;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Destinations;

/// <summary>From the text of <c>series_guard</c> to the series that endpoints get. Time is virtual.</summary>
[Trait("Kind", "Slow")]
public sealed class SeriesGuardTests : IDisposable
{
    private const string Id = "prometheus.remote_write.t";
    private const string Three = "series_guard { max_series = 3 }";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-series-");
    private readonly DeliveryFixture _fixture = new();
    private readonly SampleEndpoint _first = new();
    private readonly SampleEndpoint _second = new();
    private RecordingHost _host = null!;
    private RemoteWriteComponent _component = null!;
    private ISamplesInlet _inlet = null!;
    private CancellationTokenSource _stop = null!;
    private Task _running = Task.CompletedTask;
    private long _timestamp = 1000;

    private string StatePath => Path.Combine(_folder.FullName, "series", Id);

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void At_the_limit_known_series_and_up_continue_and_the_ledger_counts_the_others() => Run(Three, async () =>
    {
        Assert.Equal("a b c", await SendAsync("a b c d"));
        Assert.Equal("c a up", await SendAsync("e c a up"));

        var rows = await _fixture.Spool.ReadLedgerAsync(DateTimeOffset.UnixEpoch, default);
        var balance = LedgerView.Sum(LedgerView.Of(rows.Rows, LedgerGrouping.Destination, "node"));
        Assert.Equal(new DroppedLines("series_limit", 2), Assert.Single(balance.Dropped));
        Assert.Equal((8L, 6L, 0L), (balance.Read.Lines, balance.Delivered.Lines, balance.Difference));
        Assert.Equal(2, _fixture.Metrics.Sum("prometheus_remote_storage_samples_dropped_total"));
    });

    [Fact]
    public void A_place_is_free_after_twenty_minutes_without_a_sample_and_not_at_a_marker() => Run(Three, async () =>
    {
        await SendAsync("a b c");

        Assert.Equal("a b", await SendAsync("a! b! d"));
        await WaitAsync(minutes: 19.5);
        Assert.Equal("c", await SendAsync("d c"));
        await WaitAsync(minutes: 1.5);
        Assert.Equal("d e c", await SendAsync("d e a c"));
    });

    [Fact]
    public void A_step_of_the_clock_frees_no_place() => Run(Three, async () =>
    {
        await SendAsync("a b c");

        _fixture.Time.SetClock(TimeSpan.FromHours(3));
        await WaitAsync(minutes: 2);

        Assert.Equal("a", await SendAsync("d a"));
    });

    [Fact]
    public void Markers_exemplars_and_metadata_create_no_series_and_take_no_place() => Run(Three, async () =>
    {
        var batch = CreateBatch("marker! a_total b c refused");
        batch.Add(Parse("exemplar"), _timestamp, 0).IsExemplar = true;
        batch.Attach([0x1a, 2, 0x18, 1], isHistogram: false);
        foreach (var name in (string[])["a", "refused", "b"])
            batch.Describe([0x1a, (byte)(name.Length + 2), 0x12, (byte)name.Length, .. Encoding.UTF8.GetBytes(name)]);

        Assert.Equal("a_total b c", await SendAsync(batch));
        Assert.Equal(["0 a ", "0 b "], _first.Metadata);
        Assert.Equal(3, _fixture.Metrics.Sum("prometheus_remote_storage_samples_dropped_total"));
    });

    [Theory]
    [InlineData(true, "a b c")]
    [InlineData(false, "a b")]
    public void A_native_histogram_takes_a_place_unless_it_is_a_marker(bool isMarker, string expected) =>
        Run(Three, async () =>
        {
            var batch = CreateBatch("h");
            batch.Attach([0x22, 9, 0x19, .. BitConverter.GetBytes(isMarker ? SampleNumber.Stale : 1.5)], true);
            await SendAsync(batch);

            Assert.Equal(expected, await SendAsync("a b c"));
        }, "send_native_histograms = true");

    [Fact]
    public void A_histogram_passes_whole_or_not_at_all() => Run("series_guard { max_series = 7 }", async () =>
    {
        const string First = "h_bucket,le=1,p=a h_bucket,le=2,p=a h_sum,p=a h_count,p=a";
        var second = First.Replace("p=a", "p=b");

        Assert.Equal($"{First} g", await SendAsync($"{First} {second} g"));
        Assert.Equal("", await SendAsync("h_bucket,le=1,p=c h_bucket,le=2,p=c h_bucket,le=3,p=c"));
        Assert.Equal("i", await SendAsync("h_sum,p=c h_count,p=c i")); // the batch before ended inside it
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Known_series_keep_their_places_after_a_long_stop(bool isKilled) => Run(Three, async () =>
    {
        await SendAsync("a b c d");
        var atKill = File.ReadAllBytes(StatePath);
        await StopAsync();
        if (isKilled) File.WriteAllBytes(StatePath, atKill);
        await WaitAsync(minutes: 120);

        await StartAsync(Three);
        await WaitAsync(minutes: 15);

        Assert.Equal("c b a", await SendAsync("x y z c b a"));
    });

    [Fact]
    public void The_file_is_written_only_after_a_change_and_at_once_by_a_stop() => Run(Three, async () =>
    {
        await SendAsync("a b");
        File.Delete(StatePath);
        for (var i = 0; i < 30; i++)
        {
            await SendAsync("a b");
            await WaitAsync(minutes: 1);
        }

        Assert.False(File.Exists(StatePath));
        await _inlet.SendAsync(CreateBatch("c"), default);
        await StopAsync();
        await StartAsync(Three);
        Assert.Equal("c", await SendAsync("d c"));
    });

    [Fact]
    [Provokes("destination.series_unsaved")]
    public void The_limit_applies_although_its_file_is_damaged_or_cannot_be_written() => Run(Three, async () =>
    {
        await SendAsync("x");
        await StopAsync();
        File.WriteAllText(StatePath, "WEIRSER1 and no more of it");
        await StartAsync(Three);
        File.Delete(StatePath);
        Directory.CreateDirectory(StatePath);

        Assert.Equal("a b c", await SendAsync("a b c d"));
        await WaitAsync(minutes: 2);
        Assert.Equal(["destination.series_unsaved"], _host.Codes);
        Directory.Delete(StatePath);
        await WaitAsync(minutes: 6);
        Assert.Empty(_host.Codes);
        Assert.True(File.Exists(StatePath));
    });

    [Fact]
    public void A_reload_keeps_known_series_even_above_a_lowered_limit() => Run(Three, async () =>
    {
        await SendAsync("a b c");

        await ApplyAsync("series_guard { max_series = 1 }", "name = `renamed`");
        Assert.Equal("a b c", await SendAsync("d a b c"));
        await ApplyAsync("series_guard { max_series = 4 }");
        Assert.Equal("d a", await SendAsync("d e a"));
        await ApplyAsync("");
        Assert.Equal("e f", await SendAsync("e f"));
        Assert.False(File.Exists(StatePath));
    });

    [Fact]
    public void Each_tenant_has_its_own_places() => Run($"{Three}\ntenant_label = `t`", async () =>
    {
        // The endpoint's tenant is one tenant, whether a series names it or not.
        Assert.Equal("a b,t=main c", await SendAsync("a b,t=main c d,t=main", isSorted: true));
        Assert.Equal("a,t=x b,t=x c,t=x", await SendAsync("a,t=x b,t=x c,t=x d,t=x e", isSorted: true));
    }, "headers = { \"X-Scope-OrgID\" = `main` }");

    [Fact]
    public void Known_series_keep_their_places_when_their_tenant_stops_or_starts_being_the_default()
    {
        const string Guard = $"{Three}\ntenant_label = `t`";
        const string Main = "headers = { \"X-Scope-OrgID\" = `main` }";
        Run(Guard, async () =>
        {
            await SendAsync("a,t=main b,t=main c,t=main");
            await SendAsync("d,t=x e,t=x f,t=x");

            await ApplyAsync(Guard, Main.Replace("main", "x"));

            Assert.Equal("a,t=main", await SendAsync("new,t=main a,t=main"));
            Assert.Equal("d,t=x", await SendAsync("new,t=x d,t=x"));
        }, Main);
    }

    [Fact]
    public void An_endpoint_that_gets_its_own_rules_keeps_its_series_and_counts_them_apart()
    {
        const string Second = "endpoint {\nname = `second`\nurl = `http://127.0.0.1:2/write`\n";
        const string Rule = "write_relabel_config {\nsource_labels = [`__name__`]\nregex = `c`\naction = `drop`\n}\n";

        Run($"{Three}\n{Second}}}", async () =>
        {
            await SendAsync("a b");
            await ApplyAsync($"{Three}\n{Second}{Rule}}}");

            Assert.Equal("c a b", await SendAsync("c d e a b"));
            Assert.Equal("d a b", ListLatest(_second));
        });
    }

    [Theory]
    [InlineData("", "destination.series_dropped", 100)]
    [InlineData("action = `warn`", "destination.too_many_series", 340)]
    [Provokes("destination.series_dropped", "destination.too_many_series")]
    public void The_problem_names_the_metric_and_the_label_that_grew_until_the_flood_ends(
        string action, string code, int sent) => Run($"series_guard {{\nmax_series = 100\n{action}\n}}", async () =>
    {
        // The label cpu has the most values, but they are all known.
        string Page(int users) => string.Join(' ',
            from user in Enumerable.Range(0, users) from cpu in Enumerable.Range(0, 20)
            select $"busy,cpu={cpu},user={user}");
        await SendAsync(Page(5));
        await WaitAsync(minutes: 1);
        Assert.Empty(_host.Codes);

        for (var scrape = 0; scrape < 3; scrape++)
        {
            Assert.Equal(sent, (await SendAsync($"{Page(16)} {Repeat("other,n=", 20)}")).Split(' ').Length);
            await WaitAsync(minutes: 1);
            var fault = Assert.Single(_host.Faults);
            Assert.Equal((code, "busy", "user", "100"), (fault.Code, fault.Subject, fault["label"], fault["limit"]));
            Assert.Equal(HealthEffect.Degraded, fault.Effect);
        }

        await WaitAsync(minutes: 2);
        Assert.Empty(_host.Codes);
    });

    [Fact]
    public void A_flood_that_has_ended_is_not_blamed_for_a_later_series() => Run(Three, async () =>
    {
        await SendAsync(Repeat("flood,id=", 3000));
        await WaitAsync(minutes: 2);

        await SendAsync("uname");
        await WaitAsync(minutes: 1);

        Assert.Equal("uname", Assert.Single(_host.Faults).Subject);
    });

    [Theory]
    [InlineData("h_bucket,le=1,p=# h_sum,p=# h_count,p=#", "h", "h(_bucket|_sum|_count)?")]
    [InlineData("queue_count,p=#", "queue_count", "queue_count")]
    [InlineData("it's$(bad),p=#", "it's$(bad)", "it.s..bad.")]
    [InlineData("name#", "", "")]
    public void The_remedy_has_a_pattern_for_all_series_of_the_metric(string series, string metric, string pattern) =>
        Run(Three, async () =>
        {
            await SendAsync(string.Join(' ', Enumerable.Range(0, 500).Select(i => series.Replace("#", $"{i}"))));
            await WaitAsync(minutes: 0.5);

            var fault = Assert.Single(_host.Faults);
            Assert.Equal((metric, pattern), (fault.Subject, fault["pattern"]));
        });

    [Theory]
    [InlineData("flood,n=", 1000, 25 + 5)]
    [InlineData("name", 1000, 50)]
    [InlineData("large,n=", 90, 90 + 5)]
    public void At_startup_only_a_scrape_that_cannot_fit_leaves_places_for_others(string prefix, int count, int sent) =>
        Run("series_guard { max_series = 100 }", async () =>
        {
            var page = $"{Repeat(prefix, count)} {Repeat("small,n=", 5)}";
            for (var scrape = 0; scrape < 3; scrape++)
            {
                var batch = CreateBatch(page);
                batch.StartupPart = new ScrapePart(0, 1);
                Assert.Equal(sent, (await SendAsync(batch)).Split(' ').Length);
            }

            Assert.Equal(Math.Min(count + 5, 100), (await SendAsync(page)).Split(' ').Length);
        });

    [Fact]
    public void At_startup_a_scrape_that_only_seemed_too_large_passes_the_next_time() =>
        Run("series_guard { max_series = 100 }", async () =>
        {
            foreach (var sent in (int[])[25, 40])
            {
                var batch = CreateBatch(Repeat("first,n=", 40));
                batch.StartupPart = new ScrapePart(0, 0.3); // a rule drops the rest of the page
                Assert.Equal(sent, (await SendAsync(batch)).Split(' ').Length);
            }
        });

    private static string Repeat(string prefix, int count) =>
        string.Join(' ', Enumerable.Range(0, count).Select(i => $"{prefix}{i}"));

    /// <param name="series">As <c>name,label=value</c>.</param>
    private LabelSet Parse(string series)
    {
        var parts = series.Split(',');
        var labels = parts.Skip(1).Select(part => new Label(part.Split('=')[0], part.Split('=')[1]));
        return _fixture.Labels.Of(labels.Append(new Label(SeriesLabels.Name, parts[0])).ToArray());
    }

    /// <param name="page">Series between spaces. One that ends with <c>!</c> gets a staleness marker.</param>
    private SampleBatch CreateBatch(string page)
    {
        _timestamp++;
        var batch = new SampleBatch { Losses = new Origin("prometheus.scrape.s") };
        foreach (var series in page.Split(' '))
            batch.Add(Parse(series.TrimEnd('!')), _timestamp, series.EndsWith('!') ? SampleNumber.Stale : 1);
        return batch;
    }

    private async Task<string> SendAsync(string page, bool isSorted = false)
    {
        var sent = await SendAsync(CreateBatch(page));
        return isSorted ? string.Join(' ', sent.Split(' ').Order(StringComparer.Ordinal)) : sent;
    }

    /// <returns>The series of the batch that the first endpoint got.</returns>
    private async Task<string> SendAsync(SampleBatch batch)
    {
        await _inlet.SendAsync(batch, default);
        await _fixture.DeliveredAsync();
        return ListLatest(_first);
    }

    private string ListLatest(SampleEndpoint endpoint) => string.Join(' ',
        from sample in endpoint.Stored
        where sample.EndsWith($" {_timestamp}", StringComparison.Ordinal)
        select sample.Replace(", ", ",").Split(' ')[0].Replace('{', ',').Replace("}", "").Replace("\"", ""));

    private Task WaitAsync(double minutes) => Task.Delay(TimeSpan.FromMinutes(minutes), _fixture.Time);

    private ValueTask ApplyAsync(string arguments, string endpoint = "") =>
        _component.ApplyAsync((object)ComponentText.Read<RemoteWriteOptions>($$"""
            prometheus.remote_write "t" {
              {{arguments}}
              endpoint {
                url = "http://127.0.0.1:1/write"
                {{endpoint}}
              }
            }
            """), default);

    private async Task StartAsync(string arguments, string endpoint = "")
    {
        _host = new RecordingHost(Id, _fixture.Time);
        _component = new RemoteWriteComponent(_host, _fixture.Delivery, one => one.Name == "second" ? _second : _first)
        {
            SeriesFile = new SeriesFile(_folder.FullName, Id),
        };
        await ApplyAsync(arguments, endpoint);
        _stop = new CancellationTokenSource();
        _running = _component.RunAsync(_stop.Token);
        _inlet = ((RemoteWriteExports)_host.LastExport!).Receiver.Open();
    }

    private async Task StopAsync()
    {
        _inlet.Dispose();
        _stop.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _running);
        await _component.DisposeAsync();
    }

    private void Run(string arguments, Func<Task> body, string endpoint = "") =>
        _fixture.Run(DeliveryFixture.Settings(), async () =>
        {
            await StartAsync(arguments, endpoint);
            await body();
            await StopAsync();
        }, Id);

    private sealed record Origin(string Source) : ILossCounter
    {
        public void GiveUp(int lines) => Assert.Fail($"{lines} samples were given up");
    }
}
