import './exception'
import 'core-js/modules/web.structured-clone'
