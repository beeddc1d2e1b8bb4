using Weir.Protocol.Batches;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Process;
using Weir.Routing.Pipeline.Stages;
using Weir.Routing.Tests.Expressions.GeoIp;

namespace Weir.Routing.Tests.Pipeline.Process;

public sealed class GeoIpComponentTests
{
    private readonly ManualTime _time = new();
    private readonly RecordingHost _host;
    private readonly CollectingReceiver _receiver = new();
    private volatile byte[] _file = CreateDatabase("Oldtown");

    public GeoIpComponentTests() => _host = new RecordingHost("loki.process.test", _time);

    [Theory]
    [InlineData("", false, false, false)]
    [InlineData("auto", false, true, false)]
    [InlineData("auto", true, false, true)]
    [InlineData("always", true, true, false)]
    [InlineData("never", true, false, false)]
    [Provokes("component.geoip_labels_off")]
    public async Task Upgraded_storage_gets_the_labels_of_Promtail_only_on_request(
        string setLabels, bool isUpgraded, bool hasLabel, bool hasNote)
    {
        await using var component = Create(isUpgraded);

        await ApplyAsync(component, setLabels);

        Assert.Equal(hasLabel ? "{geoip_city_name=\"Oldtown\"}" : "{}", await SendAsync(component));
        Assert.Equal(hasNote, _host.Codes.Contains("component.geoip_labels_off"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Provokes("component.file_stale")]
    public async Task The_last_valid_database_outlasts_a_half_written_file_and_a_change_of_the_stages(bool isCut)
    {
        await using var component = Create(isUpgraded: false);
        await ApplyAsync(component, "always");
        var next = CreateDatabase("Newtown");

        _file = isCut ? next[..(next.Length / 2)] : [.. new byte[12], .. next[12..]];
        await ApplyAsync(component, "auto");
        component.Reloaded();
        Assert.Contains("Oldtown", await SendAsync(component));
        Assert.Equal(["component.file_stale"], _host.Codes);

        _file = next;
        component.Reloaded();
        Assert.Contains("Newtown", await SendAsync(component));
        Assert.Empty(_host.Codes);
    }

    [Fact]
    public async Task A_new_database_is_used_without_a_reload()
    {
        await using var component = Create(isUpgraded: false);
        await ApplyAsync(component, "always");
        using var stop = new CancellationTokenSource(Signals.Patience);
        var running = component.RunAsync(stop.Token);

        _file = CreateDatabase("Newtown");
        while (!(await SendAsync(component)).Contains("Newtown"))
        {
            Assert.False(running.IsCompleted, "the new database was not loaded");
            _time.Advance(TimeSpan.FromSeconds(10));
            await Task.Delay(10);
        }

        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    private static byte[] CreateDatabase(string city) => new MaxMindBuilder(24, 4)
        .Add("10.0.0.0/8", new Dictionary<string, object>
        {
            ["city"] = new Dictionary<string, object> { ["names"] = new Dictionary<string, object> { ["en"] = city } },
            ["country"] = new Dictionary<string, object> { ["iso_code"] = "DE" },
        }).Build();

    private ProcessComponent Create(bool isUpgraded) => new(_host, new StageProcess(_ => _file, _ => null)
    {
        GetFileVersion = _ => new FileVersion(_file.GetHashCode(), _file.Length, 0),
        OmitsGeoIpLabels = isUpgraded,
    });

    private ValueTask ApplyAsync(ProcessComponent component, string setLabels)
    {
        var setting = setLabels.Length > 0 ? $"set_labels = \"{setLabels}\"" : "";
        var options = Configured.Options<ProcessOptions>($$"""
            loki.process "test" {
              forward_to = []
              stage.regex { expression = "(?P<ip>.+)" }
              stage.geoip {
                db      = "city.mmdb"
                source  = "ip"
                db_type = "city"
                {{setting}}
              }
            }
            """);
        return component.ApplyAsync(options with { ForwardTo = [_receiver] }, default);
    }

    /// <returns>The stream of the delivered line.</returns>
    private async Task<string> SendAsync(ProcessComponent component)
    {
        using var inlet = component.Open();
        var batch = new LogBatch();
        batch.Add(1, _host.Labels.Empty, "10.1.2.3"u8, 0);
        await inlet.SendAsync(batch, default);
        return _receiver.Entries[^1].Stream;
    }
}
