using System.Buffers;
using System.Text.Json;
using System.Text.Json.Nodes;
using Weir.Node.Deliver.Store;

namespace Weir.Node.Tests.Deliver.Store;

public sealed class StreamJsonTests
{
    [Theory]
    [InlineData("", 0)]
    [InlineData("a", 16 * 1024)]
    [InlineData("\"\U0001F600", 100_000)] // segments end at every place in it, also inside the surrogate pair
    public void A_line_of_any_length_is_written_whole(string part, int times)
    {
        var line = string.Concat(Enumerable.Repeat(part, times));
        var buffer = new ArrayBufferWriter<byte>();

        using (var json = new Utf8JsonWriter(buffer))
            StreamJson.Write(json, [new FoundEntry(new Dictionary<string, string>(), 1, line)]);

        Assert.Equal(line, (string?)JsonNode.Parse(buffer.WrittenSpan)!["values"]![0]![1]);
    }
}
