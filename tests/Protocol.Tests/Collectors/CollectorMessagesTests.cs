using Weir.Protocol.Collectors;

namespace Weir.Protocol.Tests.Collectors;

public sealed class CollectorMessagesTests
{
    private static readonly Dictionary<string, string> Attributes = new(StringComparer.Ordinal) { ["role"] = "web" };

    // As protoc writes them from collector/v1/collector.proto.
    [Fact]
    public void A_request_has_the_fields_of_the_published_definition()
    {
        var request = new CollectorRequest("a", "h", Attributes)
        {
            Outcome = ConfigurationOutcome.Failed, Error = "no",
        };

        var bytes = CollectorMessages.Write(request);

        Assert.Equal("0A01611A0168220B0A04726F6C6512037765622A06080312026E6F", Convert.ToHexString(bytes));
        Assert.True(CollectorMessages.TryRead(bytes, out CollectorRequest? read));
        Assert.Equivalent(request, read, strict: true);
    }

    [Fact]
    public void An_answer_has_the_fields_of_the_published_definition()
    {
        var bytes = CollectorMessages.Write(new CollectorAnswer("x", "h", true));

        Assert.Equal("0A01781201681801", Convert.ToHexString(bytes));
        Assert.True(CollectorMessages.TryRead(bytes, out CollectorAnswer? read));
        Assert.Equal(new CollectorAnswer("x", "h", true), read);
    }

    [Fact]
    public void What_Weir_adds_is_read_by_Weir_and_the_attributes_of_old_collectors_count()
    {
        var troubled = CollectorMessages.Write(new CollectorRequest("a", "", Attributes) { Trouble = "disk" });
        var old = Convert.FromHexString("0A0161120B0A04726F6C651203776562");

        Assert.True(CollectorMessages.TryRead(troubled, out CollectorRequest? request));
        Assert.True(CollectorMessages.TryRead(old, out CollectorRegistration? registration));

        Assert.Equal("disk", request.Trouble);
        Assert.Equivalent(new CollectorRegistration("a", "", Attributes), registration, strict: true);
    }

    [Fact]
    public void A_message_that_is_cut_is_refused()
    {
        var whole = CollectorMessages.Write(new CollectorRequest("node", "hash", Attributes));

        Assert.False(CollectorMessages.TryRead(whole.AsSpan(..^1), out CollectorRequest? _));
        Assert.False(CollectorMessages.TryRead(whole.AsSpan(..^1), out CollectorRegistration? _));
    }
}
