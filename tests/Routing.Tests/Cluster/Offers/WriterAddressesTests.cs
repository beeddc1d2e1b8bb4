using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Hosts;
using Weir.Support;

namespace Weir.Routing.Tests.Cluster.Offers;

public sealed class WriterAddressesTests
{
    private static readonly CallException Refused = new("refused");
    private static readonly CallException Unknown = new("unknown name");

    private readonly WriterAddresses _addresses = new(new ManualTime(), new Random(1));

    [Fact]
    public void An_address_that_has_never_worked_is_named_only_with_all_others()
    {
        _addresses.Replace(["writer-0", "writer-1"]);

        var first = _addresses.NoteError("writer-1", Unknown);
        var second = _addresses.NoteError("writer-0", Refused);
        var third = _addresses.NoteError("writer-1", Unknown);

        Assert.Equal(("link.unreachable", ""), (first.Code, first["address"]));
        Assert.Equal("writer-0 (refused), writer-1 (unknown name)", second["address"]);
        Assert.Equal(second["address"], third["address"]);
    }

    [Theory]
    [InlineData("writer-0", "")] // the only one
    [InlineData("writer-0 writer-1", "writer-0")] // it has worked
    [InlineData("writer-0 writer-1", "writer-1")] // another one works
    public void Any_other_address_is_named_at_its_first_failure(string known, string working)
    {
        _addresses.Replace(known.Split(' '));
        if (working.Length > 0) _addresses.NoteWorking(working);

        var fault = _addresses.NoteError("writer-0", Refused);

        Assert.Equal(("writer-0", "refused"), (fault["address"], fault["error"]));
    }
}
