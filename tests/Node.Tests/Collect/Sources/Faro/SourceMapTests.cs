using System.Text;
using Weir.Node.Collect.Sources.Faro.SourceMaps;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Faro;

/// <summary>Reading source maps, and which addresses an origin stands for. Nothing is asked here.</summary>
public sealed class SourceMapTests
{
    /// <summary>1:0 is 1:0, 1:10 is <c>pay</c> at 5:2, and 2:4 is 6:0.</summary>
    public const string Map =
        """{"version":3,"sources":["../src/cart.ts"],"names":["pay"],"mappings":"AAAA,UAIEA;IACF"}""";

    private const string Sections =
        $$"""
        {"version":3,"sections":[{"offset":{"line":0,"column":0},"map":{{Map}} },
        {"offset":{"line":9,"column":100},"map":{{Map}} }]}
        """;

    [Theory]
    [InlineData(Map, 1, 9, "? (../src/cart.ts:1:0)")]
    [InlineData(Map, 1, 10, "pay (../src/cart.ts:5:2)")]
    [InlineData(Map, 1, 500, "pay (../src/cart.ts:5:2)")]
    [InlineData(Map, 2, 500, "? (../src/cart.ts:6:0)")]
    [InlineData(Map, 3, 0, null)]
    [InlineData(Map, 0, 0, null)]
    [InlineData(Map, long.MaxValue, long.MinValue, null)]
    [InlineData(Sections, 10, 109, "? (../src/cart.ts:1:0)")]
    [InlineData(Sections, 10, 110, "pay (../src/cart.ts:5:2)")]
    [InlineData(Sections, 11, 4, "? (../src/cart.ts:6:0)")]
    [InlineData("""{"sources":["a"],"names":[7],"mappings":"gBAw+BAA"}""", 1, 16, "7 (a:1001:0)")]
    public void A_frame_gets_the_last_place_at_or_before_its_own(string map, long line, long column, string? frame) =>
        Assert.Equal(frame, Parse(map).Find(line, column)?.ToString());

    [Theory]
    [InlineData("../src/a b.ts", "", "https://h/js/app.js?v=1", "https://h/src/a%20b.ts?v=1")]
    [InlineData("../../a.ts", "", "https://h/app.js.map", "https://h/a.ts")]
    [InlineData("/a.ts", "", "https://h/js/app.js", "/a.ts")]
    [InlineData("webpack:///./a.ts", "", "https://h/app.js", "webpack:///./a.ts")]
    [InlineData("./a.ts", "webpack:///", "https://h/app.js", "webpack:///a.ts")]
    [InlineData("a.ts", "https://git", "https://h/app.js", "https://git/a.ts")]
    [InlineData("../a.ts", "/home/src/", "https://h/app.js", "/home/a.ts")]
    public void A_source_is_named_as_in_alloy(string source, string root, string mapUrl, string name) =>
        Assert.Equal(name, SourceName.Resolve(source, root, mapUrl));

    [Theory]
    [InlineData("<html>")]
    [InlineData("[]")]
    [InlineData("{}")]
    [InlineData("""{"version":2,"sources":["a"],"mappings":"AAAA"}""")]
    [InlineData("""{"sources":["a"],"mappings":"ACAA"}""")]
    [InlineData("""{"sources":["a"],"mappings":"AAAg"}""")]
    [InlineData("""{"sources":["a"],"mappings":"AAAAAA"}""")]
    [InlineData("""{"sources":["a"],"mappings":"ggggggggA"}""")]
    public void What_is_no_map_is_refused(string text) =>
        Assert.Equal("malformed", Assert.Throws<SourceMapException>(() => Parse(text)).Reason);

    [Fact]
    public void A_map_that_would_take_too_much_memory_is_refused() => Assert.Equal("size",
        Assert.Throws<SourceMapException>(() => Parse(
            $$"""{"sources":["a"],"mappings":"{{new StringBuilder().Insert(0, "A,", 4_200_000)}}"}""")).Reason);

    [Fact]
    public void A_damaged_map_is_refused_or_answers_for_any_place()
    {
        string[] pieces = ["D", "g", "/", ",", ";", "\"", "null", "-", "9999999999", "\\ud800", "%", "://", ".."];
        var read = 0;
        Fuzz.Run(3000, random =>
        {
            try
            {
                var map = SourceMap.Parse(
                    Encoding.UTF8.GetBytes(Fuzz.Damage(random, random.Next(2) == 0 ? Map : Sections, pieces)),
                    Fuzz.Damage(random, "https://shop.example.com/static/js/app.0123456789.js?version=1", pieces));
                for (var line = -1; line < 13; line++) map.Find(line, random.Next(-5, 120));
                read++;
            }
            catch (SourceMapException refused)
            {
                Assert.Equal("malformed", refused.Reason);
            }
        });
        Assert.InRange(read, 50, 2950);
    }

    [Theory]
    [InlineData("https://example.com", "https://EXAMPLE.com:443/a.js", true)]
    [InlineData("https://example.com", "https://example.com.example.net/a.js", false)]
    [InlineData("https://example.com*", "https://example.com.example.net/a.js", false)]
    [InlineData("https://example.com*", "https://example.com/a.js", true)]
    [InlineData("https://example.com", "https://example.com@example.net/a.js", false)]
    [InlineData("https://example.com", "https://user@example.com/a.js", false)]
    [InlineData("https://example.com", "https://example.com:8443/a.js", false)]
    [InlineData("https://example.com", "http://example.com/a.js", false)]
    [InlineData("https://example.com:*", "https://example.com:8443/a.js", true)]
    [InlineData("example.com", "http://example.com/a.js", true)]
    [InlineData("*://example.com", "ftp://example.com/a.js", false)]
    [InlineData("http://[2001:db8::1]:81", "http://[2001:db8::1]:81/a.js", true)]
    [InlineData("https://*.example.com", "https://a.b.example.com/a.js", true)]
    [InlineData("https://*.example.com", "https://example.net/.example.com/a.js", false)]
    [InlineData("https://*.example.com", "https://example.net?.example.com", false)]
    [InlineData("https://example.com/js/", "https://example.com/js/a.js", true)]
    [InlineData("https://example.com/js/", "https://example.com/js/../a.js", false)]
    [InlineData("https://example.com/js/", "https://example.com/js/%2e%2e%2fa.js", false)]
    [InlineData("https://example.com/js/", "https://example.com/js/..;/a.js", false)]
    public void An_origin_is_compared_part_by_part(string origin, string url, bool isListed) =>
        Assert.Equal(isListed, ListedOrigin.Parse(origin)!.Has(new Uri(url)));

    [Theory]
    [InlineData("*")]
    [InlineData("")]
    [InlineData("https://")]
    [InlineData("http://*/js")]
    [InlineData("*:8080")]
    [InlineData("https://*.com")]
    [InlineData("https://*example.com")]
    [InlineData("https://example.*")]
    [InlineData("http://*.0.2.1")]
    public void An_entry_that_leaves_the_host_to_the_sender_lists_nothing(string origin) =>
        Assert.Null(ListedOrigin.Parse(origin));

    [Fact]
    public void No_name_of_a_script_or_a_release_leads_out_of_a_location()
    {
        string[] pieces = ["..", ".", "/", "\\", "%2e", "%2f", "%25", "?", "#", "@", ":", "\0", "a", " ", ";"];
        var folder = new MapLocation(new() { Path = "/maps/{{ .Release }}", Prefix = "https://h/" });
        var server = new MapLocation(new() { Path = "https://example.com/maps/{{ .Release }}?key=1", Prefix = "" });
        Fuzz.Run(3000, random =>
        {
            var (name, release) = (Fuzz.Text(random, pieces, 8), Fuzz.Text(random, pieces, 4));
            Assert.StartsWith(
                "/maps/", Path.GetFullPath(folder.FileOf($"https://h/{name}", release) ?? "/maps/"));
            if (server.UrlOf(name, release) is not { } url) return;
            Assert.StartsWith("https://example.com/maps/", url.AbsoluteUri);
            Assert.EndsWith(".map?key=1", url.AbsoluteUri);
            Assert.DoesNotContain("..", Uri.UnescapeDataString(url.AbsolutePath).Split('/', '\\'));
        });
    }

    private static SourceMap Parse(string text) => SourceMap.Parse(Encoding.UTF8.GetBytes(text), "");
}
