using Weir.Node.Operate.Errors;
using Weir.Node.Operate.Search;
using Weir.Protocol.Cluster;

namespace Weir.Node.Tests.Operate.Errors;

public sealed class ErrorSilencesTests
{
    [Theory]
    [InlineData("error_kind=kind alertname=NewError", true)]
    [InlineData("error_kind=base", true)]
    [InlineData("service=api tenant=fake", true)]
    [InlineData("service=api tenant=other", false)]
    [InlineData("service=api alertname=Slow", false)]
    [InlineData("error_kind=other service=api", false)]
    [InlineData("tenant=fake", false)]
    [InlineData("error_kind=former", true)]
    [InlineData("service=journal", true)]
    public void A_silence_covers_the_kind_or_service_that_it_names_until_it_ends(string labels, bool covers)
    {
        var silence = new SilenceRecord { EndsAt = 2 };
        foreach (var label in labels.Split(' ').Select(one => one.Split('='))) silence.Matchers[label[0]] = label[1];
        var silences = new Dictionary<string, SilenceRecord> { ["a"] = silence };
        var kind = new ErrorKind { Id = "kind", BaseId = "base", FormerId = "former", Service = "api" };
        kind.FormerService = "journal";

        Assert.Equal(covers ? "a" : null, new ErrorSilences(silences, 1).Find(kind));
        Assert.Null(new ErrorSilences(silences, 2).Find(kind));
    }
}
