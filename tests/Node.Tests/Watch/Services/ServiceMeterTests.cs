using Weir.Node.Watch.Services;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Services;

public sealed class ServiceMeterTests
{
    private readonly ManualTime _time = new();
    private readonly LabelSets _labels = new();
    private readonly ServiceMeter _meter;

    public ServiceMeterTests() => _meter = new ServiceMeter(_time);

    [Fact]
    public void Rates_leave_out_a_first_read_and_the_copy_for_a_second_destination()
    {
        _meter.Add(Create("api", lines: 1_000_000, isOld: true));
        for (var second = 0; second < 600; second++)
        {
            _meter.Add(Create("api", lines: 2));
            _meter.Add(Create("api", lines: 2, destination: "archive"));
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        var api = Assert.Single(Read());

        Assert.Equal((120.0, 200.0 * 600, 1200L), (api.LinesPerMinute, api.BytesPerDay, api.Lines.Sum()));
        Assert.Empty(api.Errors);
    }

    [Theory]
    [InlineData(6, null, 100_000.0, 360.0)]
    [InlineData(12 * 60, 200_000.0, null, null)]
    public void One_burst_is_shown_as_measured_until_half_a_day_has_passed(
        int minutes, double? daily, double? measured, double? seconds)
    {
        _meter.Add(Create("api", lines: 1000));
        _time.Advance(TimeSpan.FromMinutes(minutes));

        var row = Assert.Single(ServiceRows.Merge(
            [new NodeServices("web-1", new() { Services = { Read() } })], [], showsDetails: false));

        Assert.Equal((daily, measured, seconds), (row.BytesPerDay, row.MeasuredBytes, row.MeasuredSeconds));
    }

    [Theory]
    [InlineData(2, 10, 0)]
    [InlineData(60, 5000, 0)]
    [InlineData(60, 10, 10)]
    public void A_new_file_counts_but_the_files_from_before_the_start_do_not(int second, int lines, long counted)
    {
        _time.Advance(TimeSpan.FromSeconds(second));

        _meter.Add(Create("jobs", lines, isOld: true));

        Assert.Equal(counted, Assert.Single(Read()).Lines.Sum());
    }

    [Fact]
    public void A_silent_service_is_listed_for_a_day()
    {
        _meter.Add(Create("api", lines: 1));

        _time.Advance(TimeSpan.FromHours(2));
        Assert.Equal((0.0, 7_200_000L), (Read()[0].LinesPerMinute, Read()[0].LastLineAgeMs));

        _time.Advance(ServiceLimits.ListedFor);
        Assert.Empty(Read());
    }

    [Fact]
    public void Too_many_services_are_limited_and_reported()
    {
        for (var i = 0; i <= ServiceLimits.ServicesMax; i++) _meter.Add(Create($"s{i}", lines: 1));

        Assert.InRange(Read().Count, 1, ServiceLimits.ServicesMax);
        Assert.True(_meter.IsIncomplete);
    }

    [Fact]
    public void A_quiet_service_does_not_get_the_last_line_of_a_busy_one_in_the_same_fragment()
    {
        var busy = Create("busy", lines: 1);
        var quiet = Create("quiet", lines: 1).Streams[0];
        var earlier = busy.Facts.TimestampMax - 600 * UnixNanoseconds.PerSecond;
        var edge = new StreamEdge(1, earlier, earlier, 1, 0, 0);

        _meter.Add(new Fragment(busy.Key, [], busy.Facts, default)
        {
            Streams = [busy.Streams[0], quiet with { Edge = edge }],
        });

        Assert.Equal([0L, 600_000], Read().Select(part => part.LastLineAgeMs).Order());
    }

    private List<ServicePart> Read() => _meter.Read((_, _) => true, origin => origin.Project);

    private Fragment Create(string service, int lines, string destination = "main", bool isOld = false)
    {
        var now = UnixNanoseconds.Of(_time.GetUtcNow());
        var count = new StreamCount(_labels.Of([new Label("service", service)]), StreamCount.HourOf(now), lines, 0);
        return new Fragment(new(destination, "", 0), [], new(0, lines, 100 * lines, now, now), default)
        {
            Streams = [count with { EncodedBytes = 118 * lines }], HasOldLines = isOld,
        };
    }
}
