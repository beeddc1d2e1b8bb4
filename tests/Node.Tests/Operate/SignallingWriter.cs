using Weir.Support;

namespace Weir.Node.Tests.Operate;

internal sealed class SignallingWriter : StringWriter
{
    private readonly Lock _gate = new();

    public Signals Changed { get; } = new();

    public string Text
    {
        get
        {
            lock (_gate) return ToString();
        }
    }

    public override void Write(string? value)
    {
        lock (_gate) base.Write(value);
        Changed.Raise();
    }

    public override void WriteLine(string? value)
    {
        lock (_gate) base.WriteLine(value);
        Changed.Raise();
    }
}
