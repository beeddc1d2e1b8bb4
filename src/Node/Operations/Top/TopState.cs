namespace Weir.Node.Operations.Top;

internal enum TopView : byte { Flow, Lanes, Nodes, DeadLetters }

/// <summary>What the operator looks at, and how keys change it.</summary>
internal sealed class TopState
{
    private const int PageRows = 10;

    private static readonly int Views = Enum.GetValues<TopView>().Length;

    private readonly int[] _sortedBy = new int[Views];

    public TopView View { get; private set; }

    /// <summary>Rows without it are left out; "" for none.</summary>
    public string Filter { get; private set; } = "";

    /// <summary>Keys go into the filter.</summary>
    public bool IsTyping { get; private set; }

    /// <summary>The picture stands still.</summary>
    public bool IsPaused { get; private set; }

    public bool ShowsHelp { get; private set; }

    /// <summary>Everything that is known of the selected row.</summary>
    public bool ShowsDetail { get; private set; }

    public bool IsOver { get; private set; }

    /// <summary>As wished; there may be fewer rows.</summary>
    public int Selected { get; private set; }

    /// <summary>Number of a column, as wished; there may be fewer.</summary>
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

    /// <summary>Keeps <see cref="Page"/> within a list of so many rows.</summary>
    public void LimitPage(int rows) => Page = Math.Min(Page, Math.Max(rows - 1, 0) / TopPaging.RowsMax);

    /// <summary>There are no more rows and columns than these.</summary>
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
