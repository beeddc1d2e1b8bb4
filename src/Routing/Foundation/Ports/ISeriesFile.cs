namespace Weir.Routing.Foundation.Ports;

/// <summary>The file in which one <c>series_guard</c> keeps its known series. Each method can throw
/// <see cref="IOException"/> and <see cref="UnauthorizedAccessException"/>.</summary>
internal interface ISeriesFile
{
    /// <returns>Null if there is no file.</returns>
    byte[]? Read();

    /// <summary>Replaces the file atomically: a crash leaves either the old content or the new.</summary>
    void Replace(ReadOnlySpan<byte> content);

    void Delete();
}
