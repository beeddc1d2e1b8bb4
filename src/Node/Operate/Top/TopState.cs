namespace Weir.Node.Operate.Top;

internal enum TopView : byte { Flow, Lanes, Nodes, DeadLetters }

/// <summary>The state of the <c>weir top</c> user interface, and how key presses change it.</summary>
internal sealed class TopState
{
    private const int PageRows = 10;

    private static readonly int Views = Enum.GetValues<TopView>().Length;

    private readonly int[] _sortedBy = new int[Views];

    public TopView View { get; private set; }

    /// <summary>Only rows that contain this text are shown. Empty for no filter.</summary>
    public string Filter { get; private set; } = "";

    /// <summary>Whether key presses are currently edits of the filter.</summary>
    public bool IsTyping { get; private set; }

    /// <summary>Whether automatic updates are paused.</summary>
    public bool IsPaused { get; private set; }

    public bool ShowsHelp { get; private set; }

    /// <summary>Whether the selected row's details are shown instead of the table.</summary>
    public bool ShowsDetail { get; private set; }

    public bool IsOver { get; private set; }

    /// <summary>The index of the selected row. It can be out of range until <see cref="Limit"/> is called.</summary>
    public int Selected { get; private set; }

    /// <summary>The index of the sort column. It can be out of range until <see cref="Limit"/> is called.</summary>
    public int SortedBy => _sortedBy[(int)View];

    /// <summary>The requested page of a long list, from 0.</summary>
    public int Page { get; private set; }

    public void Press(ConsoleKeyInfo key)
    {
        var before = (View, Filter, SortedBy);
        if (key is { Key: ConsoleKey.C, Modifiers: ConsoleModifiers.Control }) IsOver = true;
        else if (IsTyping) Type(key);
        else if (ShowsHelp) ShowsHelp = false;
        else if (!TryMove(key.Key)) Command(key);
        if ((View, Filter, SortedBy) != before) Page = 0;
    }

    /// <summary>Clamps <see cref="Page"/> to the pages of a list with this many rows.</summary>
    public void LimitPage(int rows) => Page = Math.Min(Page, Math.Max(rows - 1, 0) / TopPaging.RowsMax);

    /// <summary>Brings the selected row and the sort column into the range of the current table.</summary>
    public void Limit(int rows, int columns)
    {
        Selected = Math.Clamp(Selected, 0, Math.Max(rows - 1, 0));
        _sortedBy[(int)View] %= columns;
    }

    private void Type(ConsoleKeyInfo key)
    {
        if (key.Key == ConsoleKey.Enter) IsTyping = false;
        else if (key.Key == ConsoleKey.Escape) (IsTyping, Filter) = (false, "");
        else if (key.Key == ConsoleKey.Backspace) Filter = Filter.Length > 0 ? Filter[..^1] : "";
        else if (!char.IsControl(key.KeyChar)) Filter += key.KeyChar;
        Selected = 0;
    }

    private bool TryMove(ConsoleKey key)
    {
        var by = key switch
        {
            ConsoleKey.DownArrow or ConsoleKey.J => 1,
            ConsoleKey.UpArrow or ConsoleKey.K => -1,
            ConsoleKey.PageDown => PageRows,
            ConsoleKey.PageUp => -PageRows,
            _ => 0,
        };
        Selected = Math.Max(Selected + by, 0);
        return by != 0;
    }

    private void Command(ConsoleKeyInfo key)
    {
        switch (key.KeyChar)
        {
            case 'q':
                IsOver = true;
                break;
            case '?':
                ShowsHelp = true;
                break;
            case '/':
                (IsTyping, ShowsDetail) = (true, false);
                break;
            case 's':
                _sortedBy[(int)View]++;
                break;
            case 'n' or 'b':
                (Page, Selected) = (Math.Max(Page + (key.KeyChar == 'n' ? 1 : -1), 0), 0);
                break;
            case 'p':
                IsPaused = !IsPaused;
                break;
            case >= '1' and <= '4':
                Show((TopView)(key.KeyChar - '1'));
                break;
            default:
                if (key.Key == ConsoleKey.Tab) Show((TopView)(((int)View + 1) % Views));
                else if (key.Key == ConsoleKey.Enter) ShowsDetail = !ShowsDetail;
                else if (key.Key == ConsoleKey.Escape && ShowsDetail) ShowsDetail = false;
                else if (key.Key == ConsoleKey.Escape) Filter = "";
                break;
        }
    }

    private void Show(TopView view) => (View, Selected, ShowsDetail) = (view, 0, false);
}
