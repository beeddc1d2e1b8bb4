using Weir.Support;

namespace Weir.EndToEnd.Tests.Docker.Engines;

[Needs(Need.Docker26, Need.Prometheus)]
public sealed class ReplacementImageTests
{
    [Fact]
    public Task The_images_for_Promtail_and_Alloy_keep_their_backlog_and_token_across_a_recreation() =>
        IsolatedEngine.RunScriptAsync("tests/replacement-images.sh");
}
