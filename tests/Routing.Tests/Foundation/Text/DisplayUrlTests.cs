using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Tests.Foundation.Text;

public sealed class DisplayUrlTests
{
    [Theory]
    [InlineData("https://me:p@ss@web:8443/a?sig=x&module=m#f", "https://***@web:8443/a?sig=***&module=m#***")]
    [InlineData("key@[::1]:80", "***@[::1]:80")]
    [InlineData("http://me:123/abc@loki/push", "http://***@loki/push")]
    [InlineData("http://me:p@ss/word@loki", "http://***@loki")]
    [InlineData("http://web/?key&YWJj==&empty=", "http://web/?***&***&empty=")]
    [InlineData("http://web/push&key=x", "http://web/push&key=***")]
    [InlineData("http://web/metrics%3Fkey=x", "http://web/metrics%3Fkey=***")]
    [InlineData("http://web/metrics%3Fx", "http://web/metrics%3F***")]
    [InlineData("/metrics?key=x", "/metrics?key=***")]
    [InlineData("http://web/?module=m?key=x", "http://web/?module=***")]
    [InlineData("h:1/probe?target=http://u:p@web/?k=x", "h:1/probe?target=http://***@web/?k=***")]
    [InlineData("h:1/probe?target=web%2F%3Fk%3Dx", "h:1/probe?target=web%2F%3Fk%3D***")]
    [InlineData("http:/me:pass@web", "***")]
    [InlineData("http//key@web", "***")]
    [InlineData("http://me:pa/ss@web", "***")]
    [InlineData("Bearer key", "***")]
    public void Credentials_are_hidden(string address, string shown) =>
        Assert.Equal(shown, new DisplayUrl(address).ToString());

    [Theory]
    [InlineData("")]
    [InlineData("web")]
    [InlineData("::1")]
    [InlineData(":4317")]
    [InlineData("dns:///tempo:4317")]
    [InlineData("/run/docker.sock")]
    [InlineData("unix:///run/user@1000/docker.sock")]
    [InlineData("https://web:8443/@ann")]
    [InlineData("https://shop.example:8443/users/ann@example.com")]
    [InlineData("http://127.0.0.1:80/@scope/package")]
    public void An_address_without_credentials_stays_as_it_is(string address)
    {
        Assert.Equal(address, new DisplayUrl(address).ToString());
        Assert.Equal(address, new DisplayUrl(address).Bare);
    }

    [Theory]
    [InlineData("https://me:secret@web:8443/health?key=secret", "https://web:8443/health")]
    [InlineData("https://me:sec/ret@web/health", "https://web")]
    [InlineData("https://me:sec#ret@web", "https://web")]
    [InlineData("me:sec?ret@web:80", "web:80")]
    [InlineData("web/login?next=https://secret", "web/login")]
    public void The_label_of_a_finding_is_the_released_one(string address, string label) =>
        Assert.Equal(label, new DisplayUrl(address).Bare);

    [Fact]
    public void No_punctuation_in_a_password_or_a_parameter_exposes_it()
    {
        var random = new Random(1);
        for (var round = 0; round < 5000; round++)
        {
            var secret = $"canary{random.GetString(":/?#%[] 1", random.Next(5))}canary";

            Assert.DoesNotContain("canary", $"{new DisplayUrl($"http://me:{secret}@web/a?key={secret}")}");
            Assert.DoesNotContain("canary", new DisplayUrl($"http://me:{secret}@web/a?key={secret}").Bare);
        }
    }

    [Theory]
    [InlineData("loki:3100/push&token=secret", "loki:3100/push&token=***~", "")]
    [InlineData("loki/push;secret#shop", "loki/push;***~", "#shop")]
    [InlineData("[::1]:80/pushtoken=secret#a=b#2", "[::1]:80/pushtoken=***~", "#a=b#2")]
    public void The_name_of_an_endpoint_hides_a_mistyped_query_and_stays_unique(string name, string start, string end)
    {
        var shown = DisplayUrl.ShowEndpoint(name);

        Assert.Equal(start + end, shown.Remove(start.Length, 4));
        Assert.Equal(shown, DisplayUrl.ShowEndpoint(shown));
        Assert.NotEqual(shown, DisplayUrl.ShowEndpoint(name.Replace("secret", "other")));
    }

    [Theory]
    [InlineData("loki:3100/loki/api/v1/push#r&d")]
    [InlineData("loki/b%C3%BCro/push")]
    [InlineData("region=eu")]
    [InlineData("eu/research & development")]
    [InlineData("@broker")]
    public void Other_names_of_endpoints_stay_as_they_are(string name) =>
        Assert.Equal(name, DisplayUrl.ShowEndpoint(name));
}
