using Weir.Protocol.Batches;

namespace Weir.Protocol.Tests.Batches;

public sealed class SourceKeyTests
{
    [Fact]
    public void Equal_keys_are_found_however_they_were_created()
    {
        HashSet<SourceKey> keys = [new("a", "b")];

        Assert.Contains(new SourceKey("x", "b") with { Component = "a" }, keys);
        Assert.Contains(new SourceKey("a", "x") with { Key = "b" }, keys);
        Assert.Contains(new SourceKey { Component = "a", Key = "b" }, keys);
        Assert.DoesNotContain(new SourceKey("b", "a"), keys);
        Assert.Equal(default, new SourceKey(null!, null!));
    }
}
