using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Tests.Pipeline.Components;

public sealed class WatchedFileTests
{
    private readonly WatchedFile<string> _file;
    private string _content = "old.";
    private int _writes;
    private int _reads;
    private Action? _duringRead;

    public WatchedFileTests() => _file = new("db", _ => new FileVersion(0, 0, _writes), _ => Read());

    [Fact]
    public void A_slow_copy_is_read_once_when_it_has_ended_and_raises_no_fault()
    {
        foreach (var part in (string[])["", "ne", "new."])
        {
            Write(part);
            _file.Poll();
            Assert.Equal("old.", _file.Value);
            Assert.Null(_file.Fault);
        }

        _file.Poll();
        _file.Poll();
        _file.Reload();

        Assert.Equal(("new.", 2), (_file.Value, _reads));
    }

    [Fact]
    public void A_file_that_stays_half_written_is_a_fault_until_it_is_fixed()
    {
        Write("ne");
        _file.Poll();
        _file.Poll();
        Assert.Equal("old.", _file.Value);
        Assert.Equal(ComponentFaults.FileStale, _file.Fault?.Kind);

        Write("new.");
        _file.Reload();
        Assert.Equal("new.", _file.Value);
        Assert.Null(_file.Fault);
    }

    [Fact]
    public void A_file_that_changes_while_it_is_read_is_not_used()
    {
        Write("new.");
        _duringRead = () => Write("mixed.");

        _file.Reload();

        Assert.Equal("old.", _file.Value);
    }

    private void Write(string content)
    {
        _content = content;
        _writes++;
    }

    private string Read()
    {
        _reads++;
        _duringRead?.Invoke();
        return _content.EndsWith('.') ? _content : throw new ComponentException("it is cut off");
    }
}
