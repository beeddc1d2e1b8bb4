namespace Weir.Node.Collect.Sources.Files.Reading;

/// <summary>The names in IANA's registry that Promtail and Alloy accept, and that .NET lacks although it has their
/// code page.</summary>
internal static class EncodingAliases
{
    /// <summary>The advice for an encoding that cannot be read. .NET has no code page for the three exceptions.
    /// </summary>
    public const string Hint = "use utf-8, utf-16le or a code page such as windows-1252 or shift_jis; "
        + "files in ISO-8859-10, -14 or -16 must be converted to UTF-8";

    /// <summary>Each row has a name that .NET knows, and then its aliases.</summary>
    private static readonly string[][] Rows =
    [
        ["utf-8", "csutf8"],
        ["utf-16", "csutf16"],
        ["utf-16be", "csutf16be"],
        ["utf-16le", "csutf16le"],
        ["ibm850", "850", "cspc850multilingual"],
        ["ibm852", "852", "cspcp852"],
        ["ibm855", "855", "csibm855"],
        ["ibm00858", "csibm00858"],
        ["ibm860", "860", "csibm860"],
        ["ibm862", "862", "cspc862latinhebrew"],
        ["ibm863", "863", "csibm863"],
        ["ibm865", "865", "csibm865"],
        ["ibm866", "866", "csibm866"],
        ["ibm01047", "ibm1047", "ibm-1047", "csibm1047"],
        ["ibm01140", "csibm01140"],
        ["iso-8859-6", "iso-8859-6-e", "iso_8859-6-e", "csiso88596e", "iso-8859-6-i", "iso_8859-6-i", "csiso88596i"],
        ["iso-8859-8", "iso-8859-8-e", "iso_8859-8-e", "csiso88598e", "iso_8859-8-i", "csiso88598i"],
        ["iso-8859-13", "csiso885913"],
        ["iso-8859-15", "latin-9", "csiso885915"],
        ["koi8-u", "cskoi8u"],
        ["macintosh", "mac", "csmacintosh"],
        ["gbk", "cp936", "ms936", "windows-936", "csgbk"],
        ["gb18030", "csgb18030"],
        ["windows-874", "cswindows874"],
        .. Enumerable.Range(1250, 9).Select(page => new[] { $"windows-{page}", $"cswindows{page}" }),
    ];

    /// <summary>Returns the name under which .NET knows an encoding. Other names are returned unchanged.</summary>
    public static string Resolve(string name) =>
        Array.Find(Rows, row => row.Contains(name, StringComparer.OrdinalIgnoreCase))?[0] ?? name;
}
