using System.IO.Compression;
using System.Net;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Weir.Node.Collect.Sources.Faro.SourceMaps;
using Weir.Support;
using static Weir.Node.Tests.Collect.Sources.Faro.SourceMapTests;

namespace Weir.Node.Tests.Collect.Sources.Faro;

/// <summary>Where <c>faro.receiver</c> looks for source maps, and where it does not.</summary>
public sealed class SourceMapLookupTests : FaroTrial
{
    private const string Shop = "https://shop.example.com";
    private const string Script = "pay();\n//# sourceMappingURL=app.js.map\n";
    private const string Failures = "weir_faro_sourcemap_failures_total";
    private const string Reads = "faro_receiver_sourcemap_file_reads_total";
    private const string Downloads = "faro_receiver_sourcemap_downloads_total";
    private const string CacheSize = "faro_receiver_sourcemap_cache_size";

    private const string InFolder = $$$"""
        location {
          path                 = "FOLDER/maps/{{ .Release }}"
          minified_path_prefix = "{{{Shop}}}/js/"
        }
        """;

    [Fact]
    public async Task A_map_is_found_in_the_folder_of_its_release_and_read_once()
    {
        await MapsAsync(InFolder);
        File.CreateSymbolicLink(Path.Combine(Folder("maps/v1"), "[...slug].js.map"), Graph.Write("kept", Map));

        Assert.Equal($"pay ({Shop}/src/cart.ts:5:2)", await FrameAsync($"{Shop}/js/[...slug].js", "v1"));
        Assert.True(await IsMappedAsync($"{Shop}/js/[...slug].js", "v1"));
        Assert.False(await IsMappedAsync($"{Shop}/js/[...slug].js", "v2"));
        Assert.False(await IsMappedAsync($"{Shop}/other/[...slug].js", "v1"));

        AssertMetric(Reads, $"origin='{Shop}',status='ok'", 1);
        AssertMetric(Reads, $"origin='{Shop}',status='not_found'", 1);
        AssertMetric(CacheSize, $"origin='{Shop}'", 1);
    }

    [Theory]
    [InlineData("../outside.js", "", "invalid_path")]
    [InlineData("outside.js", "..", "not_found")]
    [InlineData("outside.js", "/../", "not_found")]
    [InlineData("a\0.js", "", "invalid_path")]
    [InlineData("?", "", "invalid_path")]
    public async Task No_file_outside_the_folder_is_read(string name, string release, string status)
    {
        await MapsAsync(InFolder);
        Folder("maps");
        Graph.Write("outside.js.map", Map);
        Graph.Write("maps.map", Map);

        Assert.False(await IsMappedAsync($"{Shop}/js/{name}", release));

        AssertMetric(Reads, $"origin='{Shop}',status='{status}'", 1);
    }

    [Theory]
    [InlineData(0, "malformed")]
    [InlineData(5, "malformed")]
    [InlineData(MapDownloader.FileBytesMax + 1, "size")]
    public async Task A_file_that_is_no_map_is_named_and_costs_no_line(int bytes, string reason)
    {
        await MapsAsync(InFolder);
        await using (var file = File.Create(Path.Combine(Folder("maps"), "app.js.map"))) file.SetLength(bytes);

        Assert.False(await IsMappedAsync($"{Shop}/js/app.js?token=1"));

        AssertMetric(Failures, $"reason='{reason}'", 1);
        Assert.EndsWith($"script={Shop}/js/app.js", await Graph.Log.SeenAsync("frames stay minified"));
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("""download_from_origins = ["*"]""", false)]
    [InlineData("""download_from_origins = ["http://127.0.0.1"]""", false)]
    [InlineData("""download_from_origins = ["ORIGIN/other/"]""", false)]
    [InlineData("download_from_origins = [\"ORIGIN\"]\n download = false", false)]
    [InlineData("""download_from_origins = ["*", "ORIGIN"]""", true)]
    [InlineData("""download_from_origins = ["ORIGIN/js/"]""", true)]
    public async Task Only_a_listed_origin_is_asked(string maps, bool isAsked)
    {
        await using var site = await SiteAsync();
        maps = maps.Replace("ORIGIN", site.Origin);
        await MapsAsync(maps);

        var frame = await FrameAsync($"{site.Origin}/js/app.js");

        Assert.Equal(isAsked ? $"pay ({site.Origin}/src/cart.ts:5:2)" : $"a ({site.Origin}/js/app.js:1:12)", frame);
        Assert.Equal(isAsked ? ["/js/app.js", "/js/app.js.map"] : [], site.Asked);
        if (isAsked) AssertMetric(Downloads, $"origin='{site.Origin}',http_status='200'", 2);
        else if (!maps.Contains("false")) await Graph.Log.SeenAsync("list the script's origin");
    }

    [Theory]
    [InlineData("", 0)]
    [InlineData("""download_from_origins = ["https://*.example.com", "*", "https://*"]""", 2)]
    [InlineData("download_from_origins = [\"*\"]\n download = false", 0)]
    public void An_entry_that_lists_nothing_loads_with_a_warning(string maps, int warnings)
    {
        var read = Graph.Read(TextOf($"sourcemaps {{\n{maps}\n}}"));

        Assert.Empty(read.Errors);
        Assert.Equal(warnings, read.Warnings.Count(warning => warning.Contains("has no host")));
    }

    [Theory]
    [InlineData("script", false)]
    [InlineData("map", false)]
    [InlineData("comment", false)]
    [InlineData("script", true)]
    [InlineData("map", true)]
    [InlineData("comment", true)]
    public async Task A_listed_origin_leads_only_to_listed_ones(string way, bool isListed)
    {
        await using var site = await SiteAsync();
        await using var other = await SiteAsync();
        if (way == "script") site.Redirect("/js/app.js", $"{other.Origin}/js/app.js");
        else if (way == "map") site.Redirect("/js/app.js.map", $"{other.Origin}/js/app.js.map");
        else site.Serve("/js/app.js", $"//# sourceMappingURL={other.Origin}/js/app.js.map");
        await MapsAsync($"download_from_origins = [\"{site.Origin}\", \"{(isListed ? other : site).Origin}\"]");

        Assert.Equal(isListed, await IsMappedAsync($"{site.Origin}/js/app.js"));

        Assert.Equal(isListed, !other.Asked.IsEmpty);
        if (!isListed) AssertMetric(Failures, "reason='origin'", 1);
    }

    [Theory]
    [InlineData("//@ sourceMappingURL=data:application/json;charset=utf-8;base64,BASE64\r\n", true)]
    [InlineData("//# sourceMappingURL=data:application/json,ESCAPED", true)]
    [InlineData("//# sourceMappingURL=data:application/json;base64,!", false)]
    [InlineData("//# sourceMappingURL=file://FOLDER/app.js.map", false)]
    [InlineData("//# sourceMappingURL=http://[", false)]
    [InlineData("//# sourceMappingURL=app.js.map\npay();", false)]
    public async Task The_last_line_of_a_script_names_its_map_or_holds_it(string script, bool isMapped)
    {
        await using var site = await SiteAsync();
        Graph.Write("app.js.map", Map);
        site.Serve("/js/app.js", script.Replace("FOLDER", Graph.Folder).Replace("ESCAPED", Uri.EscapeDataString(Map))
            .Replace("BASE64", Convert.ToBase64String(Encoding.UTF8.GetBytes(Map))));
        await MapsAsync($"download_from_origins = [\"{site.Origin}\"]");

        Assert.Equal(isMapped, await IsMappedAsync($"{site.Origin}/js/app.js"));

        Assert.Equal(["/js/app.js"], site.Asked);
    }

    [Theory]
    [InlineData(1000, true)]
    [InlineData(MapDownloader.FileBytesMax + 1, false)]
    public async Task A_packed_map_is_limited_by_what_it_unpacks_to(int bytes, bool isMapped)
    {
        await using var site = await SiteAsync();
        site.Pages["/js/app.js.map"] = async context =>
        {
            context.Response.Headers.ContentEncoding = "gzip";
            await using var packed = new GZipStream(context.Response.Body, CompressionLevel.Fastest);
            await packed.WriteAsync(Encoding.UTF8.GetBytes(Map.PadRight(bytes)));
        };
        await MapsAsync($"download_from_origins = [\"{site.Origin}\"]");

        Assert.Equal(isMapped, await IsMappedAsync($"{site.Origin}/js/app.js"));

        if (!isMapped) AssertMetric(Failures, "reason='size'", 1);
    }

    [Fact]
    public async Task A_truncated_map_is_a_failed_download()
    {
        await using var site = await SiteAsync();
        site.Pages["/js/app.js.map"] = context => TruncatedGzip.AnswerAsync(context, Map);
        await MapsAsync($"download_from_origins = [\"{site.Origin}\"]");

        Assert.False(await IsMappedAsync($"{site.Origin}/js/app.js"));

        AssertMetric(Failures, "reason='download'", 1);
    }

    [Fact]
    public async Task Redirects_come_to_an_end()
    {
        await using var site = await SiteAsync();
        site.Redirect("/js/app.js", "app.js");
        await MapsAsync($"download_from_origins = [\"{site.Origin}\"]");

        Assert.False(await IsMappedAsync($"{site.Origin}/js/app.js"));

        AssertMetric(Downloads, $"origin='{site.Origin}',http_status='302'", 6);
    }

    [Fact]
    public async Task A_download_is_given_up_after_its_timeout()
    {
        await using var site = await SiteAsync();
        site.Pages["/js/app.js"] = context => Task.Delay(Timeout.Infinite, context.RequestAborted);
        await MapsAsync($"download_from_origins = [\"{site.Origin}\"]\n download_timeout = \"123ms\"");
        var isMapped = IsMappedAsync($"{site.Origin}/js/app.js");
        await Graph.UntilAsync("the download", () => !site.Asked.IsEmpty);

        Time.Advance(TimeSpan.FromMilliseconds(123));

        Assert.False(await isMapped);
        AssertMetric(Downloads, $"origin='{site.Origin}',http_status='?'", 1);
        await Graph.Log.SeenAsync("raise download_timeout");
    }

    [Fact]
    public async Task A_slow_map_keeps_no_line_back_and_serves_the_next_request()
    {
        await using var site = await SiteAsync();
        var comes = new TaskCompletionSource<string>();
        site.Pages["/js/app.js"] = async context => await context.Response.WriteAsync(await comes.Task);
        await MapsAsync($"download_from_origins = [\"{site.Origin}\"]\n download_timeout = \"0s\"");
        var first = IsMappedAsync($"{site.Origin}/js/app.js");
        await Graph.UntilAsync("the wait for the map", () =>
            !site.Asked.IsEmpty && Time.NextDue == Time.GetUtcNow().AddSeconds(3));

        Time.Advance(TimeSpan.FromSeconds(3));

        Assert.False(await first);
        comes.SetResult(Script);
        Assert.True(await IsMappedAsync($"{site.Origin}/js/app.js"));
        Assert.Equal(2, site.Asked.Count);
    }

    [Fact]
    public async Task A_server_with_maps_needs_no_listing_comes_after_folders_and_keeps_its_secrets()
    {
        await using var store = await SiteAsync();
        await using var other = await SiteAsync();
        store.Pages["/maps/v1/app.js.map"] = context =>
            context.Response.WriteAsync(context.Request.Headers.Authorization == "Basic dTpTRUNSRVQ=" ? Map : "");
        store.Redirect("/maps/v1/away.js.map", $"{other.Origin}/js/app.js.map");
        File.WriteAllText(Path.Combine(Folder("maps/v1"), "near.js.map"), Map);
        await MapsAsync($$$"""
            location {
              path = "{{{store.Origin.Replace("//", "//u:SECRET@")}}}/maps/{{ .Release }}/?sig=SECRET"
              minified_path_prefix = "{{{Shop}}}/js/"
            }
            {{{InFolder}}}
            """);

        Assert.True(await IsMappedAsync($"{Shop}/js/near.js", "v1"));
        Assert.True(await IsMappedAsync($"{Shop}/js/app.js?v=2", "v1"));
        Assert.False(await IsMappedAsync($"{Shop}/js/away.js", "v1"));
        Assert.False(await IsMappedAsync($"{Shop}/js/%2e%2e/%2e%2e/js/app.js", "v1"));

        Assert.Equal(["/maps/v1/app.js.map?sig=SECRET", "/maps/v1/away.js.map?sig=SECRET"], store.Asked);
        Assert.Empty(other.Asked);
        Assert.DoesNotContain(
            "SECRET", string.Concat([Graph.Metrics.Render(), .. Graph.Log.Lines, .. Graph.Receiver.Lines]));
    }

    [Fact]
    public async Task A_release_cannot_choose_the_server()
    {
        await using var other = await SiteAsync();
        const string Location =
            "location {\n path = \"http://127.0.0.1:{{ .Release }}/js\"\n minified_path_prefix = \"/\"\n}";
        await MapsAsync(Location);

        Assert.False(await IsMappedAsync("/app.js", $"{new Uri(other.Origin).Port}"));

        Assert.Empty(other.Asked);
        var warnings = Graph.Read(TextOf($"sourcemaps {{\n{Location}\n}}")).Warnings;
        Assert.Contains(warnings, warning => warning.Contains("host is not fixed"));
    }

    [Fact]
    public void A_path_that_is_no_template_is_refused() => Assert.Contains("{{ .Release }}", Assert.Single(Graph.Read(
        TextOf("sourcemaps {\n location {\n path = \"/{{ .Release\"\n minified_path_prefix = \"/\"\n}\n}")).Errors));

    [Fact]
    public async Task A_map_is_forgotten_at_the_first_check_after_its_ttl()
    {
        await MapsAsync($"{InFolder}\n cache {{\n ttl = \"3s\"\n cleanup_check_interval = \"2s\"\n}}");
        File.WriteAllText(Path.Combine(Folder("maps"), "app.js.map"), Map);
        await FrameAsync($"{Shop}/js/app.js");
        Time.Advance(TimeSpan.FromSeconds(2));
        await FrameAsync($"{Shop}/js/app.js");

        Time.Advance(TimeSpan.FromSeconds(2));
        AssertMetric(CacheSize, $"origin='{Shop}'", 1);
        Time.Advance(TimeSpan.FromSeconds(2));

        AssertMetric(CacheSize, $"origin='{Shop}'", 0);
        Assert.True(await IsMappedAsync($"{Shop}/js/app.js"));
        AssertMetric(Reads, $"origin='{Shop}',status='ok'", 2);
    }

    [Fact]
    public async Task A_missing_map_is_looked_for_again_after_the_interval()
    {
        await MapsAsync($"{InFolder}\n cache {{\n error_cleanup_interval = \"4s\"\n}}");
        await FrameAsync($"{Shop}/js/app.js");
        File.WriteAllText(Path.Combine(Folder("maps"), "app.js.map"), Map);

        Time.Advance(TimeSpan.FromSeconds(2));
        Assert.False(await IsMappedAsync($"{Shop}/js/app.js"));
        Time.Advance(TimeSpan.FromSeconds(2));
        Assert.True(await IsMappedAsync($"{Shop}/js/app.js"));
    }

    [Fact]
    public async Task Names_that_a_sender_makes_up_are_limited_and_push_no_map_out()
    {
        var host = new RecordingHost(Id, Time);
        using var cache = CacheOf(host, long.MaxValue);
        await cache.FindAsync([$"{Shop}/app.js"], "", default);

        await MakeUpAsync(0);
        Assert.Equal(1 + SourceMapCache.ScriptsMax, host.Metrics.Sum(Reads));
        await MakeUpAsync(1);
        Assert.Equal(1, host.Metrics.Sum(Failures)); // the burst is used up
        for (var round = 2; round < 20; round++)
        {
            Time.Advance(TimeSpan.FromSeconds(10));
            await MakeUpAsync(round);
        }

        var reads = host.Metrics.Sum(Reads);
        Time.Advance(TimeSpan.FromSeconds(10));
        Assert.Single(await cache.FindAsync([$"{Shop}/app.js", "https://h0-0.example.com/a.js"], "", default));
        Assert.Equal(reads + 1, host.Metrics.Sum(Reads)); // the oldest failure was forgotten, the map was not
        Assert.Equal(SourceMapEvents.OriginsMax + 1, host.Metrics.Render().Split($"\n{Reads}{{").Length - 1);

        Task MakeUpAsync(int round) => cache.FindAsync(
            Enumerable.Range(0, 100).Select(i => $"https://h{round}-{i}.example.com/a.js"), "", default);
    }

    [Fact]
    public async Task The_map_that_was_used_longest_ago_makes_room()
    {
        var host = new RecordingHost(Id, Time);
        using var cache = CacheOf(host, 2 * SourceMap.Parse(Encoding.UTF8.GetBytes(Map), $"{Shop}/app.js").Bytes);

        foreach (var release in "a b a c a".Split(' '))
        {
            Time.Advance(TimeSpan.FromSeconds(1));
            Assert.Single(await cache.FindAsync([$"{Shop}/app.js"], release, default));
        }

        Assert.Equal((2, 3), (host.Metrics.Sum(CacheSize), host.Metrics.Sum(Reads)));
    }

    private static async Task<ScriptServer> SiteAsync()
    {
        var site = await ScriptServer.StartAsync();
        site.Serve("/js/app.js", Script);
        site.Serve("/js/app.js.map", Map);
        return site;
    }

    private SourceMapCache CacheOf(RecordingHost host, long bytesMax)
    {
        File.WriteAllText(Path.Combine(Folder("shop.example.com"), "app.js.map"), Map);
        var options = new SourceMapOptions { Locations = [new() { Path = Graph.Folder, Prefix = "https://" }] };
        return new SourceMapCache(options, new SourceMapEvents(host), Time) { BytesMax = bytesMax };
    }

    private string Folder(string path) => Directory.CreateDirectory(Path.Combine(Graph.Folder, path)).FullName;

    private Task MapsAsync(string maps) => ListenAsync($"log_format = \"json\"\n sourcemaps {{\n{maps}\n}}");

    private async Task<bool> IsMappedAsync(string script, string release = "") =>
        (await FrameAsync(script, release)).StartsWith("pay (", StringComparison.Ordinal);

    /// <summary>Sends an exception with one frame.</summary>
    /// <returns>That frame in the line.</returns>
    private async Task<string> FrameAsync(string script, string release = "")
    {
        var frame = new { function = "a", filename = script, lineno = 1, colno = 12 };
        Assert.Equal(HttpStatusCode.Accepted, await PostAsync(JsonSerializer.Serialize(new
        {
            exceptions = new[] { new { stacktrace = new { frames = new[] { frame } } } },
            meta = new { app = new { release } },
        })));
        using var line = JsonDocument.Parse(Graph.Receiver.Lines[^1]);
        return line.RootElement.GetProperty("stacktrace").GetString()!.Split("\n  at ")[1];
    }
}
