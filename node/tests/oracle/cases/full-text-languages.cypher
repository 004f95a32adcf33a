// Each analyzer of a European language finds other forms of a word, and leaves out a stop word.
UNWIND ["Նոր գրքերը սեղանին են", "Մեծ քաղաքում"] AS text CREATE (:Armenian {text: text})
CREATE FULLTEXT INDEX armenian FOR (n:Armenian) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'armenian'}}
UNWIND ["Etxeak eta mendiak", "Liburuaren izena"] AS text CREATE (:Basque {text: text})
CREATE FULLTEXT INDEX basque FOR (n:Basque) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'basque'}}
UNWIND ["As meninas cantavam", "Os livros do mercado"] AS text CREATE (:Brazilian {text: text})
CREATE FULLTEXT INDEX brazilian FOR (n:Brazilian) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'brazilian'}}
UNWIND ["L'aigua de les muntanyes", "Els llibres nous"] AS text CREATE (:Catalan {text: text})
CREATE FULLTEXT INDEX catalan FOR (n:Catalan) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'catalan'}}
UNWIND ["Staré hrady a zámky", "Nové knihy"] AS text CREATE (:Czech {text: text})
CREATE FULLTEXT INDEX czech FOR (n:Czech) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'czech'}}
UNWIND ["Hundene og kattene", "Bilerne i byen"] AS text CREATE (:Danish {text: text})
CREATE FULLTEXT INDEX danish FOR (n:Danish) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'danish'}}
UNWIND ["De boeken en de tafels", "Mogelijkheden van steden"] AS text CREATE (:Dutch {text: text})
CREATE FULLTEXT INDEX dutch FOR (n:Dutch) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'dutch'}}
UNWIND ["Talossa ja kaupungissa", "Kirjat pöydällä"] AS text CREATE (:Finnish {text: text})
CREATE FULLTEXT INDEX finnish FOR (n:Finnish) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'finnish'}}
UNWIND ["L'eau des rivières", "Les chevaux et l’éléphant"] AS text CREATE (:French {text: text})
CREATE FULLTEXT INDEX french FOR (n:French) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'french'}}
UNWIND ["Die Häuser an der Straße", "Kinder und Bücher"] AS text CREATE (:German {text: text})
CREATE FULLTEXT INDEX german FOR (n:German) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'german'}}
UNWIND ["Οι άνθρωποι και οι δρόμοι", "Τα βιβλία"] AS text CREATE (:Greek {text: text})
CREATE FULLTEXT INDEX greek FOR (n:Greek) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'greek'}}
UNWIND ["A házakban és a kertben", "Könyvek az asztalon"] AS text CREATE (:Hungarian {text: text})
CREATE FULLTEXT INDEX hungarian FOR (n:Hungarian) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'hungarian'}}
UNWIND ["An bhean agus d'athair", "Leabhar nua"] AS text CREATE (:Irish {text: text})
CREATE FULLTEXT INDEX irish FOR (n:Irish) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'irish'}}
UNWIND ["L'acqua dell'isola", "I ragazzi e le montagne"] AS text CREATE (:Italian {text: text})
CREATE FULLTEXT INDEX italian FOR (n:Italian) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'italian'}}
UNWIND ["Namai ir miestai", "Naujos knygos"] AS text CREATE (:Lithuanian {text: text})
CREATE FULLTEXT INDEX lithuanian FOR (n:Lithuanian) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'lithuanian'}}
UNWIND ["Bilene og husene", "Havnen i byen"] AS text CREATE (:Norwegian {text: text})
CREATE FULLTEXT INDEX norwegian FOR (n:Norwegian) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'norwegian'}}
UNWIND ["As cidades e os rios", "Os livros novos"] AS text CREATE (:Portuguese {text: text})
CREATE FULLTEXT INDEX portuguese FOR (n:Portuguese) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'portuguese'}}
UNWIND ["Munţii sau oraşele", "Copiii din parcuri"] AS text CREATE (:Romanian {text: text})
CREATE FULLTEXT INDEX romanian FOR (n:Romanian) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'romanian'}}
UNWIND ["Книги и журналы", "В больших городах"] AS text CREATE (:Russian {text: text})
CREATE FULLTEXT INDEX russian FOR (n:Russian) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'russian'}}
UNWIND ["Las canciones y los libros", "Ciudades pequeñas"] AS text CREATE (:Spanish {text: text})
CREATE FULLTEXT INDEX spanish FOR (n:Spanish) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'spanish'}}
UNWIND ["Bilarna och husen", "Flickorna i staden"] AS text CREATE (:Swedish {text: text})
CREATE FULLTEXT INDEX swedish FOR (n:Swedish) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'swedish'}}
UNWIND ["İstanbul'da kitaplar ve IŞIK", "Evlerden geldi"] AS text CREATE (:Turkish {text: text})
CREATE FULLTEXT INDEX turkish FOR (n:Turkish) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'turkish'}}
CALL db.awaitIndexes()
UNWIND ["գրքեր", "քաղաքը"] AS word RETURN word, COLLECT { CALL db.index.fulltext.queryNodes('armenian', word) YIELD node RETURN node.text } AS found
UNWIND ["etxea", "liburuak", "eta"] AS word RETURN word, COLLECT { CALL db.index.fulltext.queryNodes('basque', word) YIELD node RETURN node.text } AS found
UNWIND ["menina", "livro", "do"] AS word RETURN word, COLLECT { CALL db.index.fulltext.queryNodes('brazilian', word) YIELD node RETURN node.text } AS found
UNWIND ["aigua", "muntanya", "llibre", "de"] AS word RETURN word, COLLECT { CALL db.index.fulltext.queryNodes('catalan', word) YIELD node RETURN node.text } AS found
UNWIND ["hradu", "knihou"] AS word RETURN word, COLLECT { CALL db.index.fulltext.queryNodes('czech', word) YIELD node RETURN node.text } AS found
UNWIND ["hunden", "bil", "og"] AS word RETURN word, COLLECT { CALL db.index.fulltext.queryNodes('danish', word) YIELD node RETURN node.text } AS found
UNWIND ["boek", "mogelijkheid", "en"] AS word RETURN word, COLLECT { CALL db.index.fulltext.queryNodes('dutch', word) YIELD node RETURN node.text } AS found
UNWIND ["talo", "kirjan", "ja"] AS word RETURN word, COLLECT { CALL db.index.fulltext.queryNodes('finnish', word) YIELD node RETURN node.text } AS found
UNWIND ["eau", "rivière", "cheval", "éléphants", "et"] AS word RETURN word, COLLECT { CALL db.index.fulltext.queryNodes('french', word) YIELD node RETURN node.text } AS found
UNWIND ["Haus", "strasse", "Kindern", "Buch", "häu*", "und", "\"Häuser an der Straße\""] AS word RETURN word, COLLECT { CALL db.index.fulltext.queryNodes('german', word) YIELD node RETURN node.text } AS found
UNWIND ["ΑΝΘΡΩΠΟΣ", "δρόμος", "βιβλίο", "και"] AS word RETURN word, COLLECT { CALL db.index.fulltext.queryNodes('greek', word) YIELD node RETURN node.text } AS found
UNWIND ["ház", "könyv", "és"] AS word RETURN word, COLLECT { CALL db.index.fulltext.queryNodes('hungarian', word) YIELD node RETURN node.text } AS found
UNWIND ["athair", "bean", "leabhar"] AS word RETURN word, COLLECT { CALL db.index.fulltext.queryNodes('irish', word) YIELD node RETURN node.text } AS found
UNWIND ["acqua", "isole", "ragazzo", "montagna", "e"] AS word RETURN word, COLLECT { CALL db.index.fulltext.queryNodes('italian', word) YIELD node RETURN node.text } AS found
UNWIND ["namas", "knyga"] AS word RETURN word, COLLECT { CALL db.index.fulltext.queryNodes('lithuanian', word) YIELD node RETURN node.text } AS found
UNWIND ["bil", "huset", "og"] AS word RETURN word, COLLECT { CALL db.index.fulltext.queryNodes('norwegian', word) YIELD node RETURN node.text } AS found
UNWIND ["cidade", "livro", "os"] AS word RETURN word, COLLECT { CALL db.index.fulltext.queryNodes('portuguese', word) YIELD node RETURN node.text } AS found
UNWIND ["oraşul", "parcul", "sau"] AS word RETURN word, COLLECT { CALL db.index.fulltext.queryNodes('romanian', word) YIELD node RETURN node.text } AS found
UNWIND ["книга", "город", "и"] AS word RETURN word, COLLECT { CALL db.index.fulltext.queryNodes('russian', word) YIELD node RETURN node.text } AS found
UNWIND ["canción", "libro", "ciudad", "y"] AS word RETURN word, COLLECT { CALL db.index.fulltext.queryNodes('spanish', word) YIELD node RETURN node.text } AS found
UNWIND ["bil", "flicka", "och"] AS word RETURN word, COLLECT { CALL db.index.fulltext.queryNodes('swedish', word) YIELD node RETURN node.text } AS found
UNWIND ["istanbul", "kitap", "ışık", "evler", "ve"] AS word RETURN word, COLLECT { CALL db.index.fulltext.queryNodes('turkish', word) YIELD node RETURN node.text } AS found
