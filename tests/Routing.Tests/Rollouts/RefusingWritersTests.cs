using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Hosts;

namespace Weir.Routing.Tests.Rollouts;

public sealed class RefusingWritersTests
{
    [Fact]
    public void The_writers_are_down_only_once_each_address_has_refused_its_last_connection()
    {
        var addresses = new WriterAddresses(new ManualTime(), new Random(1));
        addresses.Replace(["a", "b"]);
        var refusal = new CallException("refused") { IsRefused = true };

        addresses.NoteError("a", refusal);
        addresses.NoteError("b", new CallException("timeout"));
        addresses.NoteError("a", new CallException("no route"));
        addresses.NoteError("b", refusal);

        Assert.False(addresses.AllRefused.IsCompleted);
        addresses.NoteError("a", refusal);
        Assert.True(addresses.AllRefused.IsCompleted);
    }
}
