using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>An interpolated string handler that builds a path as UTF-8 in the buffer of <see cref="HostFiles"/>,
/// without allocating a string.</summary>
[InterpolatedStringHandler]
internal ref struct PathText
{
    private readonly byte[] _buffer;
    private int _length;

    /// <param name="literalLength">Given by the compiler.</param>
    /// <param name="formattedCount">Given by the compiler.</param>
    /// <param name="files">The owner of the buffer.</param>
    public PathText(int literalLength, int formattedCount, HostFiles files)
    {
        _ = (literalLength, formattedCount);
        _buffer = files.PathBuffer;
    }

    /// <summary>The path with the terminating zero byte that system calls need.</summary>
    /// <returns>Empty when the path is too long for any file.</returns>
    public readonly ReadOnlySpan<byte> Terminated
    {
        get
        {
            if (_length >= _buffer.Length) return [];
            _buffer[_length] = 0;
            return _buffer.AsSpan(0, _length + 1);
        }
    }

    public void AppendLiteral(string text) => AppendFormatted(text);

    public void AppendFormatted(ReadOnlySpan<char> text)
    {
        var room = _buffer.AsSpan(Math.Min(_length, _buffer.Length));
        _length = Encoding.UTF8.TryGetBytes(text, room, out var written) ? _length + written : _buffer.Length;
    }

    public void AppendFormatted(string text) => AppendFormatted(text.AsSpan());

    public void AppendFormatted(int number)
    {
        var room = _buffer.AsSpan(Math.Min(_length, _buffer.Length));
        var isWritten = number.TryFormat(room, out var written, provider: CultureInfo.InvariantCulture);
        _length = isWritten ? _length + written : _buffer.Length;
    }
}
