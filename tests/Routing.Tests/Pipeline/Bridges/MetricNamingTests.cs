using Weir.Routing.Pipeline.Bridges;

namespace Weir.Routing.Tests.Pipeline.Bridges;

/// <summary>Names as the collector gives them.</summary>
public sealed class MetricNamingTests
{
    [Theory]
    [InlineData("http.server.duration", "ms", "http_server_duration_milliseconds")]
    [InlineData("http.server.request.duration", "s", "http_server_request_duration_seconds")]
    [InlineData("process.uptime", "min", "process_uptime_minutes")]
    [InlineData("job.age", "h", "job_age_hours")]
    [InlineData("job.age", "d", "job_age_days")]
    [InlineData("gc.pause", "us", "gc_pause_microseconds")]
    [InlineData("gc.pause", "ns", "gc_pause_nanoseconds")]
    [InlineData("system.memory.usage", "By", "system_memory_usage_bytes")]
    [InlineData("memory", "KiBy", "memory_kibibytes")]
    [InlineData("memory", "MiBy", "memory_mebibytes")]
    [InlineData("memory", "GiBy", "memory_gibibytes")]
    [InlineData("memory", "TiBy", "memory_tibibytes")]
    [InlineData("memory", "KBy", "memory_kilobytes")]
    [InlineData("memory", "MBy", "memory_megabytes")]
    [InlineData("memory", "GBy", "memory_gigabytes")]
    [InlineData("memory", "TBy", "memory_terabytes")]
    [InlineData("height", "m", "height_meters")]
    [InlineData("line", "V", "line_volts")]
    [InlineData("line", "A", "line_amperes")]
    [InlineData("energy", "J", "energy_joules")]
    [InlineData("power", "W", "power_watts")]
    [InlineData("weight", "g", "weight_grams")]
    [InlineData("room", "Cel", "room_celsius")]
    [InlineData("cpu.clock", "Hz", "cpu_clock_hertz")]
    [InlineData("disk.used", "%", "disk_used_percent")]
    [InlineData("queue.length", "{messages}", "queue_length")]
    [InlineData("queue.length", "", "queue_length")]
    [InlineData("speed", "m/s", "speed_meters_per_second")]
    [InlineData("traffic", "By/m", "traffic_bytes_per_minute")]
    [InlineData("rate", "{requests}/s", "rate_per_second")]
    [InlineData("rate", "1/h", "rate_per_hour")]
    [InlineData("rate", "By/d", "rate_bytes_per_day")]
    [InlineData("rate", "By/w", "rate_bytes_per_week")]
    [InlineData("rate", "By/mo", "rate_bytes_per_month")]
    [InlineData("rate", "By/y", "rate_bytes_per_year")]
    [InlineData("wait.seconds", "s", "wait_seconds")]
    [InlineData("seconds.of.wait", "s", "seconds_of_wait")]
    [InlineData("fuel", "gal", "fuel_gal")]
    [InlineData("a..b--c", "", "a_b_c")]
    [InlineData("ns:name", "", "ns:name")]
    [InlineData("2xx", "", "_2xx")]
    [InlineData("_private", "", "private")]
    public void A_unit_ends_the_name(string name, string unit, string expected) =>
        Assert.Equal(expected, MetricNaming.WithSuffixes(name, unit, isCounter: false, isGauge: false));

    [Theory]
    [InlineData("requests", "", "requests_total")]
    [InlineData("requests.total", "", "requests_total")]
    [InlineData("total.requests", "", "requests_total")]
    [InlineData("requests", "1", "requests_total")]
    [InlineData("cpu.time", "s", "cpu_time_seconds_total")]
    [InlineData("io", "By", "io_bytes_total")]
    [InlineData("io.total.bytes", "By", "io_bytes_total")]
    [InlineData("requests", "{request}", "requests_total")]
    public void A_counter_ends_with_total(string name, string unit, string expected) =>
        Assert.Equal(expected, MetricNaming.WithSuffixes(name, unit, isCounter: true, isGauge: false));

    [Theory]
    [InlineData("cpu.utilization", "1", "cpu_utilization_ratio")]
    [InlineData("ratio.of.hits", "1", "of_hits_ratio")]
    [InlineData("cpu.utilization", "%", "cpu_utilization_percent")]
    [InlineData("queue", "", "queue")]
    public void A_gauge_without_a_dimension_is_a_ratio(string name, string unit, string expected) =>
        Assert.Equal(expected, MetricNaming.WithSuffixes(name, unit, isCounter: false, isGauge: true));

    [Theory]
    [InlineData("http.server.duration", "http_server_duration")]
    [InlineData("a..b", "a_b")]
    [InlineData("a__b", "a__b")]
    [InlineData(".a._b%", "a__b")]
    [InlineData("_a", "_a")]
    [InlineData("5xx", "_5xx")]
    [InlineData("größe", "gr_e")]
    [InlineData("a:b", "a:b")]
    public void Without_suffixes_only_characters_are_replaced(string name, string expected) =>
        Assert.Equal(expected, MetricNaming.Plain(name));

    [Theory]
    [InlineData("http.method", "http_method")]
    [InlineData("5xx", "key_5xx")]
    [InlineData("_a", "key_a")]
    [InlineData("__a", "__a")]
    [InlineData("_", "key_")]
    [InlineData("a-b c", "a_b_c")]
    [InlineData("", "")]
    public void An_attribute_becomes_a_label(string attribute, string expected) =>
        Assert.Equal(expected, LabelName.Of(attribute));
}
