/* The parts of a diagram's page that are the same for every run. */
#include "sim/view/page.h"

static const uint8_t style[] = {
#embed "page/style.css"
};

static const uint8_t body[] = {
#embed "page/body.html"
};

/* These files become one script, in this order. */
static const uint8_t script[] = {
#embed "page/unpack.js" suffix(, )
#embed "page/run.js" suffix(, )
#embed "page/clock.js" suffix(, )
#embed "page/history.js" suffix(, )
#embed "page/clients.js" suffix(, )
#embed "page/model.js" suffix(, )
#embed "page/pen.js" suffix(, )
#embed "page/frame.js" suffix(, )
#embed "page/words.js" suffix(, )
#embed "page/lanes.js" suffix(, )
#embed "page/marks.js" suffix(, )
#embed "page/arrows.js" suffix(, )
#embed "page/repeats.js" suffix(, )
#embed "page/disks.js" suffix(, )
#embed "page/cited.js" suffix(, )
#embed "page/no_return.js" suffix(, )
#embed "page/picture.js" suffix(, )
#embed "page/view.js" suffix(, )
#embed "page/detail.js" suffix(, )
#embed "page/find.js" suffix(, )
#embed "page/hands.js" suffix(, )
#embed "page/legend.js" suffix(, )
#embed "page/latency.js" suffix(, )
#embed "page/plot.js" suffix(, )
#embed "page/logs.js" suffix(, )
#embed "page/page.js" suffix(, )
};

void view_page_begin(FILE *out)
{
    fputs("<!doctype html>\n"
          "<html lang=\"en\">\n"
          "<head>\n"
          "<meta charset=\"utf-8\">\n"
          "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
          "<title>Octo: a run</title>\n"
          "<link rel=\"icon\" href=\"data:,\">\n"
          "<style>\n",
          out);
    (void)fwrite(style, 1, sizeof style, out);
    fputs("</style>\n</head>\n<body>\n", out);
    (void)fwrite(body, 1, sizeof body, out);
    fputs("<script id=\"run\" type=\"text/plain\">", out);
}

void view_page_end(FILE *out)
{
    fputs("</script>\n<script>\n", out);
    (void)fwrite(script, 1, sizeof script, out);
    fputs("</script>\n</body>\n</html>\n", out);
}
