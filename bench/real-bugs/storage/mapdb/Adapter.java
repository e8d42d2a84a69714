import java.io.BufferedReader;
import java.io.File;
import java.io.InputStreamReader;
import java.util.Map;
import org.mapdb.DB;
import org.mapdb.DBMaker;

public class Adapter {
    static DB db;
    static Map<String, String> map;

    static String handle(String[] words) {
        StringBuilder answer = new StringBuilder("ok");
        switch (words[0]) {
            case "open" -> {
                // Unless the index file is mapped, each commit makes thousands of system calls.
                db = DBMaker.newFileDB(new File("store")).mmapFileEnablePartial().make();
                map = db.getTreeMap("items");
                db.commit();
            }
            case "write" -> {
                for (int i = 1; i < words.length; i += 2) {
                    if (words[i + 1].equals("-")) map.remove(words[i]);
                    else map.put(words[i], words[i + 1]);
                }
                db.commit();
                return "saved";
            }
            case "read" -> {
                for (Map.Entry<String, String> item : map.entrySet())
                    answer.append(' ').append(item.getKey()).append(' ').append(item.getValue());
            }
            case "compact" -> db.compact();
            case "close" -> db.close();
        }
        return answer.toString();
    }

    public static void main(String[] arguments) throws Exception {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null; ) {
            try {
                System.out.println(handle(line.split(" ")));
            } catch (Throwable error) {
                error.printStackTrace();
                System.out.println("error ".concat(error.toString().replace('\n', ' ')));
                if (line.startsWith("write")) db.rollback(); // If that fails too, the process ends.
            }
        }
    }
}
