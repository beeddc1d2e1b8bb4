using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Tests.Configuration;

public sealed class MaskedAddressTests
{
    [Theory]
    [InlineData("probe:s3cret@shop.example/health", "***@shop.example/health")]
    [InlineData("probe:s@c@[::1]:8080", "***@[::1]:8080")]
    [InlineData("ops@shop.example", "ops@shop.example")]
    [InlineData("nginx:1.27@sha256:4c0fdaa8b634", "nginx:1.27@sha256:4c0fdaa8b634")]
    [InlineData("owner: ops@shop.example", "owner: ops@shop.example")]
    public void A_password_is_hidden_without_a_scheme_and_other_text_stays(string text, string shown) =>
        Assert.Equal(shown, EmbeddedUrls.Redact(text));
}
