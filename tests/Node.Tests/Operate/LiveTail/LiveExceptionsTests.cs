using Weir.Node.Operate.LiveTail;

namespace Weir.Node.Tests.Operate.LiveTail;

public sealed class LiveExceptionsTests
{
    private static readonly LiveExceptions.Key Trace = new("node", "loki", "", 1);

    private readonly LiveExceptions _exceptions = new();

    [Fact]
    public void An_exception_is_found_when_its_line_arrives_after_other_entries()
    {
        _exceptions.Add(Trace, "ERROR not sent"u8);
        Assert.Null(_exceptions.Find(Trace));

        _exceptions.Add(Trace, "Traceback (most recent call last):"u8);
        _exceptions.Add(Trace, "  File \"/app/db.py\", line 31, in connect"u8);
        _exceptions.Add(Trace with { Id = 2 }, "INFO served"u8);
        _exceptions.Add(Trace, "OSError: no route"u8);

        Assert.Equal("OSError: no route", _exceptions.Find(Trace));
        Assert.Null(_exceptions.Find(Trace with { Id = 2 }));
    }

    [Theory]
    [InlineData(2000, 0)]
    [InlineData(200, 16_384)]
    public void Old_entries_are_forgotten(int entries, int bytes)
    {
        _exceptions.Add(Trace, "ERROR failed\njava.io.IOException: busy\n\tat shop.Pool.open(Pool.java:1)"u8);
        Assert.NotNull(_exceptions.Find(Trace));

        for (var i = 0; i < entries; i++) _exceptions.Add(Trace with { Id = 2 + (ulong)i }, new byte[bytes]);

        Assert.Null(_exceptions.Find(Trace));
    }
}
