using Weir.Routing.Configuration.Http;

namespace Weir.Routing.Tests.Pipeline.Components;

public sealed class HttpAddressTests
{
    [Theory]
    [InlineData("http://loki:3100/loki/api/v1/push", "http://loki:3100/loki/api/v1/push", "")]
    [InlineData("HTTPS://loki/push?a=b#c", "https://loki/push?a=b", "")]
    [InlineData("http://user:p@ss@loki:3100/push", "http://loki:3100/push", "user:p@ss")]
    [InlineData("http://a@b@c:p@@loki/push", "http://loki/push", "a@b@c:p@")]
    [InlineData("http://user:p%40s@loki/push", "http://loki/push", "user:p@s")]
    [InlineData("http://[::1]:3100/push", "http://[::1]:3100/push", "")]
    [InlineData("http://u:p@[::1]/push", "http://[::1]/push", "u:p")]
    [InlineData("http://loki/a@b/push", "http://loki/a@b/push", "")]
    public void The_user_ends_at_the_last_at_sign_before_the_path(string text, string url, string user)
    {
        Assert.True(HttpAddress.TryParse(text, out var address, out _));

        var shown = address.GetComponents(
            UriComponents.SchemeAndServer | UriComponents.PathAndQuery, UriFormat.Unescaped);
        Assert.Equal(url, shown);
        Assert.Equal(user, Uri.UnescapeDataString(address.UserInfo));
        Assert.Null(HttpAddress.PlaceholderOf(address));
    }

    [Theory]
    [InlineData("http://<IP_HOST>:3100/loki/api/v1/push", "http://ip_host.invalid:3100/loki/api/v1/push")]
    [InlineData("http://$$$:3100/push", "http://host.invalid:3100/push")]
    [InlineData("https://u:p@ss@<LOKI>/push", "https://u:p%40ss@loki.invalid/push")]
    [InlineData("http://\"loki\"/push", "http://loki.invalid/push")]
    public void A_placeholder_for_a_host_is_an_address_that_nothing_can_be_sent_to(string text, string expected)
    {
        Assert.True(HttpAddress.TryParse(text, out var address, out var problem));

        Assert.Equal("", problem);
        Assert.Equal(expected, address.AbsoluteUri);
        Assert.Contains("placeholder", HttpAddress.PlaceholderOf(address), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("loki:3100", "begin with http:// or https://")]
    [InlineData("ftp://loki/", "begin with http:// or https://")]
    [InlineData("http://", "has no host")]
    [InlineData("http://user:hunter2@/push", "has no host")]
    [InlineData("http://loki:<PORT>/push", "port is not a number")]
    [InlineData("http://loki:70000/push", "above 65535")]
    [InlineData("http://lo ki/push", "an invalid character: whitespace")]
    [InlineData("http://{{ host }}:3100/push", "an invalid character: {")]
    [InlineData("http://user:hunter2@${HOST}/push", "an invalid character: {")]
    public void What_is_no_address_says_why_and_no_password(string text, string expected)
    {
        Assert.False(HttpAddress.TryParse(text, out _, out var problem));

        Assert.Contains(expected, problem, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", problem, StringComparison.Ordinal);
    }

    [Fact]
    public void Random_texts_are_taken_or_refused() => Fuzz.Run(3000, random =>
    {
        var text = "http://" + new string(random.GetItems("ab:@/?#[]<>$%.-{ 1é\"".AsSpan(), random.Next(24)));
        if (HttpAddress.TryParse(text, out var address, out var problem)) Assert.Equal("http", address.Scheme);
        else Assert.NotEqual("", problem);
    });
}
